// The Firings tab: what became of each firing of a job on all nodes, with a calendar and a plot above the list.

import { jobAddress } from '../routing/fragments.js';
import { selectionOf } from '../actions/undone.js';
import * as api from '../api/client.js';
import { calendarStrip } from './calendar-strip.js';
import { firingCells, firingHeads } from './firing-rows.js';
import { JobVerdict } from './job-verdict.js';
import { recordsOf } from './month-plot.js';
import { recentDays, settleButtons, undoneFirings } from './undone-firings.js';
import { button, h, isolated, redraw, setAttribute, warning } from '../lib/dom.js';
import { Filters } from '../widgets/filters.js';
import { PagedList } from '../widgets/paged-list.js';
import { lastDays, period } from '../lib/periods.js';
import { coverageNote, recordFilters } from '../runs/record-table.js';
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

class JobFirings extends HTMLElement {
  static observedAttributes = ['job'];

  #job = '';
  #verdict = new JobVerdict();
  #filters = new Filters();
  #list = new PagedList(this.#filters, firingHeads, (query) => this.#page(query));
  #spans = Object.entries(spans).map(([span, [label]]) =>
    button(label, () => this.#filters.set({ span }), { class: 'show', value: span }),
  );
  #strip = h('div', { class: 'weeks', 'data-testid': 'calendar-strip' });
  #plot = h('div', { class: 'plot', 'data-testid': 'plot' });
  #settle = h('p', { class: 'alternatives', 'data-testid': 'period-actions' });
  #days = this.#resource((query) => api.summary(new URLSearchParams(query)));
  #summary = this.#resource((query) => summarise(new URLSearchParams(query)));

  /** @template T @param {(query: string) => Promise<T>} ask */
  #resource(ask) {
    return new Resource({ ask, changed: () => this.#draw(), isShown: () => this.checkVisibility(), pace: costly });
  }

  connectedCallback() {
    const spanChoice = h('div', { class: 'shows', role: 'group', 'aria-label': 'Period of the plot' }, ...this.#spans);
    this.append(
      this.#verdict,
      h('div', { class: 'overview' }, this.#strip, h('div', {}, spanChoice, this.#plot)),
      this.#filters.element,
      this.#settle,
      this.#list.table,
    );
    store.on('tick', () => this.checkVisibility() && this.#draw());
  }

  attributeChangedCallback() {
    this.#job = this.getAttribute('job') ?? '';
    const job = store.entries.get(this.#job)?.job;
    const earlierStart = this.#filters.query.get('from');
    // Only the firings of a job that runs on every node belong to a host.
    const omitted = job && store.everywhere(job) ? ['trigger'] : ['trigger', 'node'];
    this.#filters.show(
      jobAddress(this.#job, 'firings'),
      recordFilters().filter(([name]) => !omitted.includes(name)),
    );
    this.#list.show();
    const start = this.#filters.query.get('from');
    if (start && start !== earlierStart) {
      this.#filters.element.scrollIntoView(); // The list can be below the screen.
    }
    this.#verdict.setAttribute('job', this.#job);

    // The calendar and the plot have their own periods. Both follow the host, and the plot also follows the result.
    const { node = '', status = '', span = '' } = Object.fromEntries(this.#filters.query);
    const records = { node, ...recordsOf(this.#job) };
    const plotted = new URLSearchParams({ ...records, status, span });
    this.#spans.forEach((choice) => setAttribute(choice, 'aria-pressed', choice.value === spanOf(plotted)));
    this.#summary.update(String(plotted));
    this.#days.update(
      String(new URLSearchParams({ ...records, ...lastDays(recentDays, store.now()), buckets: String(recentDays) })),
    );
    this.#draw();
  }

  /** @param {URLSearchParams} query */
  async #page(query) {
    const name = this.#job;
    query.delete('span');
    const [{ results, next_cursor: next }, why, coverage] = await Promise.all([
      api.firingResults(name, query),
      api.why(name),
      api.history(new URLSearchParams({ ...recordsOf(name), limit: '1' })),
    ]);
    const job = store.entries.get(name)?.job;
    const rows = job ? results.toReversed().map((result) => firingCells(job, result, why)) : [];
    const note = coverageNote(coverage, next ? results[0].at : (query.get('from') ?? ''));
    return { rows, next, note: `${rows.length === 0 ? 'No firing matches. ' : ''}${note}` };
  }

  #draw() {
    // Replacing an element while it is pressed would lose the click.
    if (this.matches(':active')) {
      return;
    }
    const { node, from, to } = Object.fromEntries(this.#filters.query);
    // A period of firings includes its end.
    const select = (/** @type {number} */ start, /** @type {number} */ end) =>
      this.#filters.set(period(start, end - 1));

    const [days, daysNotice] = [this.#days.answer, this.#days.notice('the calendar')];
    const undone = undoneFirings.standings?.filter((standing) => !node || standing.node === node);
    redraw(this.#strip, [days, undone, daysNotice], () => [
      days && undone && calendarStrip(days.buckets, undone, select),
      warning(daysNotice),
    ]);

    const [{ answer }, notice] = [this.#summary, this.#summary.notice('the plot')];
    redraw(this.#plot, [answer, notice], () => [
      ...(answer ? runPlot(answer.buckets, answer.width, store.now(), select) : []),
      warning(notice),
    ]);

    const job = store.entries.get(this.#job)?.job;
    const selection = job && from && store.mayOperateOn(job.name) && selectionOf(job, { from, to, node });
    const what = `the undone firings of this period${node ? ` on ${node}` : ''}`;
    redraw(this.#settle, selection, () =>
      selection ? [settleButtons(job, selection, what), isolated(what, 'dim')] : [],
    );
  }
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

customElements.define('job-firings', JobFirings);
