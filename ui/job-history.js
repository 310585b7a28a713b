// The History tab: a plot, and all stored runs and missed firings of a job on all nodes.

/** @import {RunPage, RunRecord} from './types.js' */
import { jobAddress } from './addresses.js';
import * as api from './api.js';
import { button, h, isolated, redraw, setAttribute } from './dom.js';
import { duration, errorText, listed, utc, when } from './format.js';
import { healthOfOutcome } from './health.js';
import { cause, starter, triggers } from './job-words.js';
import { labelled } from './marks.js';
import { PagedList } from './paged-list.js';
import { resultName, results, runPlot } from './run-plot.js';
import { store } from './store.js';

const hour = 3_600_000;
/** The periods of the plot: label, number of columns, and milliseconds per column. @type {Record<string, [string, number, number]>} */
const spans = { '24h': ['24 hours', 96, hour / 4], '7d': ['7 days', 84, 2 * hour], '30d': ['30 days', 90, 8 * hour], '90d': ['90 days', 90, 24 * hour] };

class JobHistory extends HTMLElement {
  static observedAttributes = ['job'];

  #job = '';
  #asked = 0;
  #list = new PagedList(['Time', 'Result', 'Took', 'Node', 'Started by', 'Cause'], (query) => this.#page(query));
  #spans = Object.entries(spans).map(([span, [label]]) => button(label, () => this.#list.set({ span }), { class: 'show', value: span }));
  #plot = h('div', { class: 'plot', 'data-testid': 'plot' });

  connectedCallback() {
    this.append(h('div', { class: 'shows', role: 'group', 'aria-label': 'Period of the plot' }, ...this.#spans), this.#plot, this.#list.filters, this.#list.table);
  }

  attributeChangedCallback() {
    const job = this.getAttribute('job') ?? '';
    if (this.#job !== job) {
      this.#job = job;
      redraw(this.#plot, null, () => []);
    }
    this.#list.show(jobAddress(job, 'history'), [
      ['status', 'Result', [...results]], ['node', 'Node', store.nodes], ['trigger', 'Trigger', Object.keys(triggers)], ['from', 'From', 'datetime-local'], ['to', 'To', 'datetime-local'],
    ]);
  }

  /** @param {URLSearchParams} query */
  async #page(query) {
    const span = query.get('span') ?? '';
    query.delete('span');
    query.set('name', this.#job);
    const host = store.entries.get(this.#job)?.job.host;
    if (host) {
      query.set('node', host);
    }
    void this.#drawPlot(new URLSearchParams(query), Object.hasOwn(spans, span) ? span : '24h');
    const page = await api.history(query);
    return { rows: page.runs.map(row), next: page.next_cursor, note: coverage(page) };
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
    const range = (/** @type {number} */ from, /** @type {number} */ end) => ({ from: new Date(from).toISOString(), to: new Date(end).toISOString() });
    ['cursor', 'limit'].forEach((name) => query.delete(name));
    Object.entries({ ...range(to - n * width, to), buckets: String(n) }).forEach(([name, value]) => query.set(name, value));
    const answer = await api.summary(query).catch(errorText);
    if (asked === this.#asked) {
      redraw(this.#plot, answer, () => (typeof answer === 'string' ? [h('p', { class: 'is-warning' }, `Could not load the plot: ${answer}.`)]
        : runPlot(answer.buckets, width, now, (from, end) => this.#list.set(range(from, end)))));
    }
  }
}

/** @param {RunRecord} record */
function row({ job, status, time, run, missed }) {
  const at = when(time, store.now(), true);
  return [
    run ? h('a', { href: jobAddress(job, `run/${run.run_id}`), title: utc(time) }, at) : h('span', { title: utc(time) }, at),
    labelled(healthOfOutcome(status), `${resultName(status)}${(missed?.count ?? 1) > 1 ? ` ${missed?.count} times` : ''}`),
    run && duration(run.duration), isolated(run?.node ?? missed?.node ?? ''),
    run && isolated(`${starter(run)}${(run.attempt ?? 1) > 1 ? `, attempt ${run.attempt}` : ''}`),
    isolated(run ? cause(run) : missed?.reason ?? ''),
  ];
}

/** Says which records may be missing. @param {RunPage} page */
function coverage({ runs, next_cursor: next, complete_since: since, gaps = [], catching_up: catchingUp }) {
  const at = (/** @type {string} */ instant) => when(instant, store.now());
  return [
    runs.length === 0 && 'No run matches.', catchingUp && 'This node is still fetching older records.',
    gaps.length > 0 && `Records may be missing ${listed(gaps.map((gap) => `${gap.node ? `of ${gap.node} ` : ''}from ${at(gap.from)} to ${at(gap.to)}`))}.`,
    !next && since && `Records from before ${at(since)} may be missing.`,
  ].filter(Boolean).join(' ');
}

customElements.define('job-history', JobHistory);
