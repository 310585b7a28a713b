// Runs on any node whose output contains the search text of the job list.

import * as api from '../api/client.js';
import { plain } from '../output/ansi.js';
import { h, isolated, replace, warning } from '../lib/dom.js';
import { errorText, when } from '../lib/format.js';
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
  #asking = new AbortController();

  /** @param {string} text */
  search(text) {
    if (this.#text === text) {
      return;
    }
    this.#text = text;
    this.#asking.abort();
    this.replaceChildren();
    if (text.length >= shortest) {
      this.#asking = new AbortController();
      const { signal } = this.#asking;
      setTimeout(() => signal.aborted || void this.#ask(text, signal), debounce);
    }
  }

  /** @param {string} text @param {AbortSignal} signal */
  async #ask(text, signal) {
    try {
      const { found, omissions = [] } = await api.search(text, signal);
      if (!signal.aborted) {
        const now = store.now();
        replace(
          this,
          h(
            'h2',
            {},
            found.length > 0
              ? 'In the output'
              : `Not found in the output ${omissions.length > 0 ? 'that could be searched' : 'of recent runs'}`,
          ),
          h(
            'ul',
            {},
            ...found
              .slice(0, limit)
              .map((line) =>
                h(
                  'li',
                  {},
                  h(
                    'a',
                    { href: `#job/${encodeURIComponent(line.job)}/run/${encodeURIComponent(line.run_id)}` },
                    isolated(line.job),
                  ),
                  h('code', {}, isolated(plain(line.line))),
                  h('span', { class: 'dim' }, isolated(line.node), line.at ? ` ${when(line.at, now)}` : ''),
                ),
              ),
          ),
          found.length > limit ? h('p', { class: 'dim' }, `and ${found.length - limit} more runs`) : null,
          ...omissions.slice(0, limit).map(warning),
          h('p', { class: 'dim' }, scope),
        );
      }
    } catch (error) {
      if (!signal.aborted) {
        replace(this, warning(`Could not search the output: ${errorText(error)}.`));
      }
    }
  }
}

customElements.define('output-search', OutputSearch);
