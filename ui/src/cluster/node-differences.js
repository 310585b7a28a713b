// Describes how the jobs of other nodes differ from those of this node.

/** @import {Differences} from '../api/types.js' */
import * as api from '../api/client.js';
import { h, isolated, replace } from '../lib/dom.js';
import { count } from '../lib/format.js';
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
  #known = '';

  connectedCallback() {
    this.dataset['testid'] = 'differences';
    store.on('cluster', () => void this.#load());
    void this.#load();
  }

  /** Fetches the differences whenever a job-set ID changes. */
  async #load() {
    const { cluster } = store;
    const sets = (cluster?.enabled && !cluster.confined ? cluster.peers : []).filter(
      (peer) =>
        peer.job_set_id && peer.job_set_id !== cluster?.job_set_id && !['unreachable', 'agreed'].includes(peer.status),
    );
    const key = JSON.stringify([cluster?.job_set_id, sets.map((peer) => [peer.host, peer.job_set_id])]);
    if (key === this.#known) {
      return;
    }
    this.#known = key;
    /** @type {string[]} */
    let list = [];
    if (sets.length > 0) {
      try {
        list = (await api.differences()).flatMap(sentences);
      } catch {
        this.#known = ''; // the alert bar reports connection errors
      }
    }
    if (key === this.#known) {
      replace(
        this,
        ...(list.length === 0
          ? []
          : [
              h('h2', {}, 'Differences between the nodes'),
              h('ul', {}, ...list.slice(0, limit).map((text) => h('li', {}, isolated(text)))),
              list.length > limit
                ? h('p', { class: 'dim' }, `and ${count(list.length - limit, 'more difference')}`)
                : null,
            ]),
      );
    }
  }
}

customElements.define('node-differences', NodeDifferences);
