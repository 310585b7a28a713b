// The Upcoming page: the jobs that fire next, the busiest minutes, and a calendar of the week.

/** @import {Health} from '../health/job-health.js' */
import * as api from '../api/client.js';
import { jobAddress } from '../routing/fragments.js';
import { button, h, isolated, redraw, tableHead, warning } from '../lib/dom.js';
import { countDown } from './firing-list.js';
import { count, utc, when } from '../lib/format.js';
import { mark } from '../health/status-icons.js';
import { Resource, costly } from '../state/resource.js';
import { store } from '../state/store.js';
import { isSkipped, pausedPeriods } from './upcoming.js';
import { weekCalendar } from './week-calendar.js';

/** @typedef {{name: string, look: Health, at: number, skipped: boolean}} Due */

const minute = 60_000;
// More rows would push the calendar off the screen.
const fewRows = 8;
const maxBusiest = 3;

/** Loads the calendar, and the planned periods that change it. */
async function load() {
  const [calendar, planned] = await Promise.all([api.calendar(), api.planned()]);
  return { calendar, planned };
}

class UpcomingPage extends HTMLElement {
  #next = h('div');
  #week = h('div', { 'data-testid': 'week' });
  #showsAll = false;
  #data = new Resource({ ask: load, changed: () => this.#draw(), isShown: () => !this.hidden, pace: costly });

  connectedCallback() {
    this.append(
      h('h1', {}, 'Upcoming firings'),
      this.#next,
      h('h2', {}, 'The next seven days'),
      this.#week,
      h('p', {}, 'Calendar apps can subscribe to ', h('a', { href: 'calendar.ics' }, 'calendar.ics'), '.'),
    );
    store.on('tick', () => this.#draw());
    store.on('config', () => this.#data.invalidate());
    document.addEventListener('route', () => {
      this.#data.update(this.hidden ? '' : 'week');
      this.#draw();
    });
  }

  #draw() {
    // Replacing an element while it is pressed would lose the click.
    if (this.hidden || !store.loaded || this.matches(':active')) {
      return;
    }
    const { calendar, planned = [] } = this.#data.answer ?? {};
    const periods = new Map(store.list().map(({ job }) => [job.name, pausedPeriods(job, planned)]));
    const periodsOf = (/** @type {string} */ job) => periods.get(job) ?? [];
    this.#drawNext(dueJobs(periodsOf));

    const notice = this.#data.notice('the calendar');
    const hasOtherHosts = store.groups.size > 0 || store.list().some(({ job }) => job.remote);
    const paused = [...periods].filter(([, list]) => list.length > 0);
    redraw(this.#week, [calendar?.from, paused, notice, hasOtherHosts], () => [
      warning(notice),
      hasOtherHosts && h('p', { class: 'dim' }, 'The calendar omits the jobs that belong to other hosts.'),
      ...(calendar ? weekCalendar(calendar, periodsOf, store.now()) : []),
    ]);
  }

  /** @param {Due[]} due */
  #drawNext(due) {
    const starting = due.filter(({ skipped }) => !skipped);
    const lead =
      due.length === 0
        ? 'No job is scheduled.'
        : `${count(due.length, 'job is', 'jobs are')} scheduled. ${busiestMinutes(starting)}`;
    const shown = this.#showsAll ? due : due.slice(0, fewRows);
    const toggle = () => {
      this.#showsAll = !this.#showsAll;
      this.#drawNext(due);
    };
    redraw(this.#next, [lead, shown], () => [
      h('p', { class: 'lead' }, lead),
      shown.length > 0 &&
        h(
          'table',
          { class: 'list', 'data-testid': 'due-table' },
          tableHead(['Next jobs', 'Time', 'Due']),
          h('tbody', {}, ...shown.map(row)),
        ),
      due.length > fewRows &&
        button(this.#showsAll ? 'Show fewer' : `Show all ${due.length}`, toggle, { id: 'all-due', class: 'small' }),
    ]);
    countDown(this.#next, store.now());
  }
}

/**
 * The next firing of each enabled job, the earliest first.
 * @param {import('./week-calendar.js').PeriodsOf} periodsOf
 * @returns {Due[]}
 */
function dueJobs(periodsOf) {
  return store
    .list()
    .flatMap(({ job: { name, enabled }, health: look, nextAt: at }) =>
      // The time is derived from a countdown, so it can be slightly early.
      at !== null && enabled ? { name, look, at, skipped: isSkipped(periodsOf(name), at + 2000) } : [],
    )
    .sort((a, b) => a.at - b.at);
}

/** @param {Due} due */
function row({ name, look, at, skipped }) {
  return h(
    'tr',
    { class: skipped && 'skipped' },
    h('td', {}, mark(look), ' ', h('a', { href: jobAddress(name) }, isolated(name))),
    h('td', { title: utc(at) }, h('time', {}, when(at, store.now())), skipped && ' paused'),
    h('td', { class: 'dim', 'data-at': new Date(at).toISOString() }),
  );
}

/** Names the minutes in which three or more jobs start, if there are any. @param {Due[]} due */
function busiestMinutes(due) {
  /** @type {Map<number, number>} */
  const counts = new Map();
  for (const { at } of due) {
    const start = Math.floor(at / minute) * minute;
    counts.set(start, (counts.get(start) ?? 0) + 1);
  }
  const busiest = [...counts]
    .filter(([, n]) => n > 2)
    .sort((a, b) => b[1] - a[1])
    .slice(0, maxBusiest)
    .map(([at, n]) => `${when(at, store.now())} (${count(n, 'job')})`);
  return busiest.length > 0 ? `The most jobs start at ${busiest.join(', ')}.` : '';
}

customElements.define('upcoming-page', UpcomingPage);
