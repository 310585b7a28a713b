// Runs on any node whose output contains the search text of the job list.

/** @import {FoundLine} from '../api/types.js' */
import * as api from '../api/client.js';
import { plain } from '../output/ansi.js';
import { forPage } from '../lib/agent-text.js';
import { button, h, isolated, redraw, warning } from '../lib/dom.js';
import { listed, when } from '../lib/format.js';
import { runAddress } from '../routing/fragments.js';
import { costly, Resource } from '../state/resource.js';
import { store } from '../state/store.js';

const shortest = 3;
// Milliseconds between the last keystroke and the request.
const debounce = 400;
const limit = 50;
// The limits of GET /output.
const recentScope = 'The search reads the last 10 finished runs of each job on each node, for up to two seconds.';
const deepScope = 'The search reads all stored output, newest first, until it has found 1,000 lines.';

export class OutputSearch extends HTMLElement {
  #text = '';
  /** Whether the user has asked for older runs too. That search is costly, so events do not repeat it. */
  #isDeep = false;
  /** @type {ReturnType<typeof setTimeout>|undefined} */
  #timer;
  #result = new Resource({
    ask: () => api.search(this.#text, this.#isDeep),
    changed: () => this.#draw(),
    isShown: () => this.checkVisibility() && !this.#isDeep,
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
    [this.#text, this.#isDeep] = [text, false];
    this.#result.update('');
    this.#draw();
    clearTimeout(this.#timer);
    if (text.length >= shortest) {
      this.#timer = setTimeout(() => this.#result.update(text), debounce);
    }
  }

  #searchOlderRuns() {
    this.#isDeep = true;
    this.#result.update('');
    this.#result.update(this.#text);
    this.#draw();
  }

  #draw() {
    const [{ answer }, notice] = [this.#result, this.#result.notice('the search in the output')];
    redraw(this, [answer, notice, this.#isDeep], () => {
      if (!answer) {
        return [warning(notice) || (this.#isDeep && h('p', { class: 'dim' }, 'Searching older runs …'))];
      }
      const { found: lines, omissions = [] } = answer;
      const found = lines.filter((line, i) => lines.findIndex((newer) => newer.run_id === line.run_id) === i);
      const searched = this.#isDeep ? 'that is stored' : 'of recent runs';
      const absence = `Not found in the output ${omissions.length > 0 ? 'that could be searched' : searched}`;
      return [
        h('h2', {}, found.length > 0 ? 'In the output' : absence),
        warning(notice),
        h('ul', {}, ...found.slice(0, limit).map((line) => item(line, this.#text))),
        found.length > limit && h('p', { class: 'dim' }, `and ${found.length - limit} more runs`),
        ...omissions.slice(0, limit).map((text) => warning(forPage(text, store.now()))),
        h('p', { class: 'dim' }, isolated((this.#isDeep ? deepScope : recentScope) + unstoredNote())),
        !this.#isDeep && button('Search older runs', () => this.#searchOlderRuns(), { id: 'search-older' }),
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
