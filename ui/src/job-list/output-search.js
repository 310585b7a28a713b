// Runs on any node whose output contains the search text of the job list.

/** @import {FoundLine} from '../api/types.js' */
import * as api from '../api/client.js';
import { plain } from '../output/ansi.js';
import { h, isolated, redraw, warning } from '../lib/dom.js';
import { listed, when } from '../lib/format.js';
import { runAddress } from '../routing/fragments.js';
import { costly, Resource } from '../state/resource.js';
import { store } from '../state/store.js';

const shortest = 3;
// Milliseconds between the last keystroke and the request.
const debounce = 400;
const limit = 20;
// The limits of GET /output.
const scope =
  'The search reads the last 10 finished runs of each job on each node, for up to two seconds. To search a different run, open it from the history of its job.';

export class OutputSearch extends HTMLElement {
  #text = '';
  /** @type {ReturnType<typeof setTimeout>|undefined} */
  #timer;
  #result = new Resource({
    ask: api.search,
    changed: () => this.#draw(),
    isShown: () => this.checkVisibility(),
    pace: costly,
  });

  connectedCallback() {
    store.on('events', () => this.#result.invalidate());
  }

  /** @param {string} text */
  search(text) {
    if (this.#text === text) {
      return;
    }
    this.#text = text;
    this.#result.update('');
    this.#draw();
    clearTimeout(this.#timer);
    if (text.length >= shortest) {
      this.#timer = setTimeout(() => this.#result.update(text), debounce);
    }
  }

  #draw() {
    const [{ answer }, notice] = [this.#result, this.#result.notice('the search in the output')];
    redraw(this, [answer, notice], () => {
      if (!answer) {
        return [warning(notice)];
      }
      const { found, omissions = [] } = answer;
      const absence = `Not found in the output ${omissions.length > 0 ? 'that could be searched' : 'of recent runs'}`;
      return [
        h('h2', {}, found.length > 0 ? 'In the output' : absence),
        warning(notice),
        h('ul', {}, ...found.slice(0, limit).map((line) => item(line, this.#text))),
        found.length > limit && h('p', { class: 'dim' }, `and ${found.length - limit} more runs`),
        ...omissions.slice(0, limit).map(warning),
        h('p', { class: 'dim' }, isolated(scope + unstoredNote())),
      ];
    });
  }
}

/** @param {FoundLine} found @param {string} text */
const item = ({ job, run_id: run, line, node, at }, text) =>
  h(
    'li',
    {},
    h('a', { href: `${runAddress(job, run)}/${encodeURIComponent(text)}` }, isolated(job)),
    h('code', {}, isolated(plain(line))),
    h('span', { class: 'dim' }, isolated(node), at ? ` ${when(at, store.now())}` : ''),
  );

/** Names the jobs whose standard output cannot be searched, or returns ''. */
function unstoredNote() {
  const jobs = store.list().filter(({ job }) => job.last_run && !job.captureStdout && !job.keepStdout);
  return jobs.length > 0 ? ` Standard output is not stored for ${listed(jobs.map(({ job }) => job.name))}.` : '';
}

customElements.define('output-search', OutputSearch);
