// The History tab: a plot, and all stored runs and missed firings of a job on all nodes.

import { jobAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { button, h, redraw, setAttribute } from '../lib/dom.js';
import { Filters } from '../widgets/filters.js';
import { errorText } from '../lib/format.js';
import { PagedList } from '../widgets/paged-list.js';
import { period } from '../lib/periods.js';
import { pageNote, recordCells, recordFilters, recordHeads, recordsOf } from '../runs/record-table.js';
import { runPlot } from '../runs/run-plot.js';
import { store } from '../state/store.js';

const hour = 3_600_000;
/** The periods of the plot: label, number of columns, and milliseconds per column. @type {Record<string, [string, number, number]>} */
const spans = {
  '24h': ['24 hours', 96, hour / 4],
  '7d': ['7 days', 84, 2 * hour],
  '30d': ['30 days', 90, 8 * hour],
  '90d': ['90 days', 90, 24 * hour],
};

class JobHistory extends HTMLElement {
  static observedAttributes = ['job'];

  #job = '';
  #asked = 0;
  #filters = new Filters();
  #list = new PagedList(this.#filters, recordHeads, (query) => this.#page(query));
  #spans = Object.entries(spans).map(([span, [label]]) =>
    button(label, () => this.#filters.set({ span }), { class: 'show', value: span }),
  );
  #plot = h('div', { class: 'plot', 'data-testid': 'plot' });

  connectedCallback() {
    this.append(
      h('div', { class: 'shows', role: 'group', 'aria-label': 'Period of the plot' }, ...this.#spans),
      this.#plot,
      this.#filters.element,
      this.#list.table,
    );
  }

  attributeChangedCallback() {
    const job = this.getAttribute('job') ?? '';
    if (this.#job !== job) {
      this.#job = job;
      redraw(this.#plot, null, () => []);
    }
    this.#filters.show(jobAddress(job, 'history'), recordFilters());
    this.#list.show();
  }

  /** @param {URLSearchParams} query */
  async #page(query) {
    const span = query.get('span') ?? '';
    query.delete('span');
    Object.entries(recordsOf(this.#job)).forEach(([name, value]) => query.set(name, value));
    void this.#drawPlot(new URLSearchParams(query), Object.hasOwn(spans, span) ? span : '24h');
    const page = await api.history(query);
    return { rows: page.runs.map(recordCells), next: page.next_cursor, note: pageNote(page, query) };
  }

  /** The plot has its own period, and follows the other filters. @param {URLSearchParams} query @param {string} span */
  async #drawPlot(query, span) {
    const asked = ++this.#asked;
    this.#spans.forEach((choice) => setAttribute(choice, 'aria-pressed', choice.value === span));
    const [, n, width] = spans[span];
    const now = store.now();
    // Columns start at round times of the reader's day.
    const midnight = new Date(now).setHours(0, 0, 0, 0);
    const to = midnight + width * (Math.floor((now - midnight) / width) + 1);
    ['cursor', 'limit'].forEach((name) => query.delete(name));
    Object.entries({ ...period(to - n * width, to), buckets: String(n) }).forEach(([name, value]) =>
      query.set(name, value),
    );
    const answer = await api.summary(query).catch(errorText);
    if (asked === this.#asked) {
      redraw(this.#plot, answer, () =>
        typeof answer === 'string'
          ? [h('p', { class: 'is-warning' }, `Could not load the plot: ${answer}.`)]
          : runPlot(answer.buckets, width, now, (from, end) => this.#filters.set(period(from, end))),
      );
    }
  }
}

customElements.define('job-history', JobHistory);
