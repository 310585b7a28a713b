// The Runs page: the stored runs of all nodes as a list, a timeline or a summary, with one set of filters.
// The list comes first, because its cost does not depend on the number of records.

/** @import {Page} from '../widgets/paged-list.js' */
/** @import {Period} from '../lib/periods.js' */
/** @import {RunRecord, RunTotal} from '../api/types.js' */
import { runsAddress, segments } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { button, h, isolated, setAttribute } from '../lib/dom.js';
import { nameOn, split } from '../api/qualified-names.js';
import { Filters, widened } from '../widgets/filters.js';
import { count, duration } from '../lib/format.js';
import { PagedList } from '../widgets/paged-list.js';
import { lastNight } from '../lib/periods.js';
import { coverageNote, missingHostsNote, pageNote, recordCells, recordFilters, recordHeads } from './record-table.js';
import { Timeline } from './run-timeline.js';
import { store } from '../state/store.js';

/** @type {[string, () => Period][]} */
const periods = [
  ['Any time', () => ({ from: '', to: '' })],
  ['1 h', () => ({ from: '1h', to: '' })],
  ['Last night', () => lastNight(store.now())],
  ['24 h', () => ({ from: '24h', to: '' })],
  ['7 days', () => ({ from: '7d', to: '' })],
  ['30 days', () => ({ from: '30d', to: '' })],
];

const totalHeads = ['Job', 'Runs', 'Failed', 'Lost', 'Missed', 'Median', 'Longest', 'Duration'];

const choices = () => JSON.stringify([store.loaded, store.nodes, store.labels]);

class RunsPage extends HTMLElement {
  #filters = new Filters();
  #runs = new PagedList(this.#filters, ['Job', ...recordHeads], pageOfRuns);
  #timeline = new Timeline();
  #totals = new PagedList(this.#filters, totalHeads, pageOfTotals, ['Previous', 'Next']);
  #tabs = [
    tab('all', 'List', this.#runs.table),
    tab('timeline', 'Timeline', this.#timeline.element),
    tab('summary', 'Summary by job', this.#totals.table),
  ];
  #periods = periods.map(([label, period]) => button(label, () => this.#filters.set(period()), { class: 'show' }));
  /** The nodes and labels that the filters offer. */
  #offered = '';
  #missing = '';

  connectedCallback() {
    this.#runs.table.classList.add('all-runs');
    this.#totals.table.classList.add('run-totals');
    this.append(
      h('h1', {}, 'Runs'),
      h('p', { class: 'lead' }, 'What ran on all nodes, and how long it took.'),
      h(
        'div',
        { class: 'toolbar' },
        h('nav', { class: 'parts', 'aria-label': 'View' }, ...this.#tabs.map(({ link }) => link)),
        h('div', { class: 'shows', role: 'group', 'aria-label': 'Period' }, ...this.#periods),
      ),
      this.#filters.element,
      ...this.#tabs.map(({ section }) => section),
    );
    document.addEventListener('route', () => this.#show());
    const invalidate = () => [this.#runs, this.#totals].forEach((list) => list.invalidate());
    store.on('events', invalidate);
    store.on('tick', () => {
      if (this.#offered !== choices()) {
        this.#show();
      }
      if (this.#missing !== missingHostsNote()) {
        this.#missing = missingHostsNote();
        invalidate();
      }
    });
  }

  /** Shows what the address selects, such as #runs/summary/from=7d. */
  #show() {
    const [view, wanted] = segments();
    if (view !== 'runs') {
      return;
    }
    const current = this.#tabs.find(({ id }) => id === wanted)?.id ?? 'all';
    this.#offered = choices();
    this.#filters.show(runsAddress(current), [
      ['job', 'Job or pattern', 'search'],
      ['label', 'Label', store.labels],
      ...recordFilters(),
    ]);

    const filters = filtersOf(this.#filters.query);
    for (const { id, link, section } of this.#tabs) {
      link.href = runsAddress(id, filters);
      setAttribute(link, 'aria-current', id === current ? 'true' : undefined);
      section.hidden = id !== current;
    }
    if (current === 'timeline') {
      if (!filters['from'] && !filters['to']) {
        filters['from'] = '24h'; // a time axis needs a period
      }
      this.#timeline.show(filters);
    } else {
      (current === 'all' ? this.#runs : this.#totals).show();
    }
    this.#periods[0].hidden = current === 'timeline';
    periods.forEach(([, period], i) => {
      const chosen = Object.entries(period()).every(([name, value]) => value === (filters[name] ?? ''));
      setAttribute(this.#periods[i], 'aria-pressed', chosen);
    });
  }
}

/**
 * @param {string} id the segment of the address
 * @param {string} label
 * @param {HTMLElement} section
 */
function tab(id, label, section) {
  return { id, section, link: h('a', { 'data-testid': `runs-${id}` }, label) };
}

/** A query without the parameters that select a page. @param {URLSearchParams} query */
function filtersOf(query) {
  return Object.fromEntries([...query].filter(([name]) => name !== 'cursor' && name !== 'limit'));
}

/**
 * @param {URLSearchParams} query
 * @returns {Promise<Page>}
 */
async function pageOfRuns(query) {
  const page = await api.history(widened(query));
  const cells = (/** @type {RunRecord} */ record) => {
    const job = nameOn(record.job, (record.run ?? record.missed)?.node);
    return [isolated(split(job).name), ...recordCells(record, job)];
  };
  return { rows: page.runs.map(cells), next: page.next_cursor, note: pageNote(page, query) };
}

/**
 * @param {URLSearchParams} query its cursor is the number of jobs to skip
 * @returns {Promise<Page>}
 */
async function pageOfTotals(query) {
  const filters = filtersOf(query);
  const answer = await api.totals(widened(new URLSearchParams(filters)));
  const { totals } = answer;
  const start = Number(query.get('cursor')) || 0;
  const end = start + Number(query.get('limit'));
  const shown = totals.slice(start, end);
  const scale = Math.max(0.001, ...shown.map((total) => total.max_duration ?? 0));
  const runs = totals.reduce((sum, total) => sum + total.runs, 0);
  const counts = `${count(runs, 'run')} of ${count(totals.length, 'job')}, the slowest first.`;
  return {
    rows: shown.map((total) => totalCells(total, filters, scale)),
    next: end < totals.length ? String(end) : '',
    note: `${totals.length > 0 ? counts : 'No run matches.'} ${coverageNote(answer, filters['from'])}`,
  };
}

/**
 * @param {RunTotal} total
 * @param {Record<string, string>} filters
 * @param {number} scale the seconds of a full bar
 */
function totalCells(total, filters, scale) {
  const ofJob = { ...filters, job: total.name };
  /** @type {(status: 'failure'|'lost'|'missed', look: string) => HTMLElement} */
  const problems = (status, look) => {
    if (total[status] === 0) {
      return h('span', { class: 'dim' }, '–');
    }
    const href = runsAddress('all', { ...ofJob, status });
    return h('a', { class: look, href }, total[status].toLocaleString('en'));
  };
  /** @type {(look: string, seconds: number|null) => HTMLElement} */
  const bar = (look, seconds) => {
    const element = h('i', { class: look });
    element.style.width = `${(100 * (seconds ?? 0)) / scale}%`;
    return element;
  };
  return [
    h('a', { href: runsAddress('all', ofJob) }, isolated(total.name)),
    total.runs.toLocaleString('en'),
    problems('failure', 'is-failed'),
    problems('lost', 'is-lost'),
    problems('missed', 'is-missed'),
    duration(total.median_duration),
    duration(total.max_duration),
    h('span', { class: 'duration-bar' }, bar('longest', total.max_duration), bar('median', total.median_duration)),
  ];
}

customElements.define('runs-page', RunsPage);
