// The History tab: a plot, and all stored runs and missed firings of a job on all nodes.

import { jobAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { button, h, redraw, setAttribute, warning } from '../lib/dom.js';
import { Filters } from '../widgets/filters.js';
import { PagedList } from '../widgets/paged-list.js';
import { period } from '../lib/periods.js';
import { pageNote, recordCells, recordFilters, recordHeads, recordsOf } from '../runs/record-table.js';
import { runPlot } from '../runs/run-plot.js';
import { Resource, costly } from '../state/resource.js';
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
  #filters = new Filters();
  #list = new PagedList(this.#filters, recordHeads, (query) => this.#page(query));
  #spans = Object.entries(spans).map(([span, [label]]) =>
    button(label, () => this.#filters.set({ span }), { class: 'show', value: span }),
  );
  #plot = h('div', { class: 'plot', 'data-testid': 'plot' });
  #summary = new Resource({
    ask: (query) => summarise(new URLSearchParams(query)),
    changed: () => this.#drawPlot(),
    isShown: () => this.checkVisibility(),
    pace: costly,
  });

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

    // The plot has its own period, and follows the other filters.
    const query = new URLSearchParams({ ...Object.fromEntries(this.#filters.query), ...recordsOf(job) });
    ['cursor', 'from', 'to'].forEach((name) => query.delete(name));
    this.#spans.forEach((choice) => setAttribute(choice, 'aria-pressed', choice.value === spanOf(query)));
    this.#summary.update(String(query));
  }

  /** @param {URLSearchParams} query */
  async #page(query) {
    query.delete('span');
    Object.entries(recordsOf(this.#job)).forEach(([name, value]) => query.set(name, value));
    const job = store.entries.get(this.#job)?.job;
    const [page, why] = await Promise.all([api.history(query), job && api.why(job.name)]);
    const perHost = job !== undefined && store.everywhere(job);
    const rows = page.runs.map((record) => recordCells(record, this.#job, why && dismissalIn(why, record, perHost)));
    return { rows, next: page.next_cursor, note: pageNote(page, query) };
  }

  #drawPlot() {
    const [{ answer }, notice] = [this.#summary, this.#summary.notice('the plot')];
    const select = (/** @type {number} */ from, /** @type {number} */ to) => this.#filters.set(period(from, to));
    redraw(this.#plot, [answer, notice], () => [
      ...(answer ? runPlot(answer.buckets, answer.width, store.now(), select) : []),
      warning(notice),
    ]);
  }
}

/**
 * The dismissal that has settled the firing of a record, if the agent lists it among the recent standings.
 * @param {import('../api/types.js').Why} why
 * @param {import('../api/types.js').RunRecord} record
 * @param {boolean} perHost whether the standings cover only the node that has answered
 */
function dismissalIn({ standings = [], node: answering }, { run, missed }, perHost) {
  const { firing, node } = run ?? missed ?? {};
  const at = Date.parse(firing ?? '');
  const standing = standings.find(({ first, last }) => Date.parse(first) <= at && at <= Date.parse(last));
  return perHost && node !== answering ? undefined : standing?.dismissal;
}

/** @param {URLSearchParams} query */
function spanOf(query) {
  const span = query.get('span') ?? '';
  return Object.hasOwn(spans, span) ? span : '24h';
}

/** Asks for the columns of the plot. @param {URLSearchParams} query */
async function summarise(query) {
  const [, n, width] = spans[spanOf(query)];
  const now = store.now();
  // Columns start at round times of the reader's day.
  const midnight = new Date(now).setHours(0, 0, 0, 0);
  const to = midnight + width * (Math.floor((now - midnight) / width) + 1);
  query.delete('span');
  const columns = { ...Object.fromEntries(query), ...period(to - n * width, to), buckets: String(n) };
  return { width, buckets: (await api.summary(new URLSearchParams(columns))).buckets };
}

customElements.define('job-history', JobHistory);
