// Describes how the jobs of other nodes differ from those of this node.

/** @import {Differences} from '../api/types.js' */
import * as api from '../api/client.js';
import { h, isolated, redraw, warning } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { Resource } from '../state/resource.js';
import { store } from '../state/store.js';

const limit = 10;

/** @type {Record<string, string>} */
const words = { timezone: 'time zone', enabled: 'value of enabled' };

/**
 * @param {Differences} differences
 * @returns {string[]}
 */
export function sentences({ node, missing = [], extra = [], changed = [], error }) {
  return [
    ...(error ? [`${node} has different jobs. ${error}.`] : []),
    ...changed.map(
      ({ job, keys }) =>
        `${job} has a different ${keys
          .map((key) => words[key] ?? key)
          .join(', ')
          .replace(/, ([^,]*)$/, ' and $1')} on ${node}.`,
    ),
    ...missing.map((job) => `${job} is missing on ${node}.`),
    ...extra.map((job) => `${job} is only on ${node}.`),
  ];
}

class NodeDifferences extends HTMLElement {
  #differences = new Resource({
    ask: api.differences,
    changed: () => this.#draw(),
    isShown: () => this.checkVisibility(),
  });
  #known = '';

  connectedCallback() {
    this.dataset['testid'] = 'differences';
    store.on('cluster', () => this.#update());
    this.#update();
  }

  /** Fetches the differences whenever a job-set ID changes. */
  #update() {
    const { cluster } = store;
    const sets = (cluster?.enabled && !cluster.confined ? cluster.peers : []).filter(
      (peer) =>
        peer.job_set_id && peer.job_set_id !== cluster?.job_set_id && !['unreachable', 'agreed'].includes(peer.status),
    );
    const key = JSON.stringify([cluster?.job_set_id, sets.map((peer) => [peer.host, peer.job_set_id])]);
    if (key !== this.#known) {
      this.#known = key;
      this.#differences.update(sets.length > 0 ? key : '');
      this.#draw();
    }
  }

  #draw() {
    const list = this.#differences.answer?.flatMap(sentences) ?? [];
    const notice = this.#differences.notice('the differences between the nodes');
    redraw(this, [list, notice], () => [
      list.length > 0 && h('h2', {}, 'Differences between the nodes'),
      warning(notice),
      list.length > 0 && h('ul', {}, ...list.slice(0, limit).map((text) => h('li', {}, isolated(text)))),
      list.length > limit && h('p', { class: 'dim' }, `and ${count(list.length - limit, 'more difference')}`),
    ]);
  }
}

customElements.define('node-differences', NodeDifferences);
