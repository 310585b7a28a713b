// The Upcoming page: the jobs that fire next, the busiest minutes, and a calendar of the week.

/** @import {Health} from '../health/job-health.js' */
import * as api from '../api/client.js';
import { dashboardSecret } from '../api/dashboard-secret.js';
import { jobAddress } from '../routing/fragments.js';
import { button, download, h, isolated, redraw, tableHead, warning } from '../lib/dom.js';
import { countDown } from './firing-list.js';
import { count, errorText, listed, utc, when } from '../lib/format.js';
import { skipsFirings } from '../health/job-health.js';
import { toast } from '../widgets/toasts.js';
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

/** Loads one calendar for each of the next seven days, so that each day has its own frequent jobs. */
async function load() {
  const now = store.now();
  const midnight = (/** @type {number} */ days) => new Date(now).setHours(24 * days, 0, 0, 0);
  const week = [];
  for (let day = 0; day < 7; day++) {
    week.push(await api.calendar(Math.max(now, midnight(day)), midnight(day + 1)));
  }
  return week;
}

/** A plain link could not send the token or the secret. */
const downloadCalendar = () =>
  api.calendarFile().then(
    (file) => download(file, 'calendar.ics'),
    (error) => toast(`The calendar was not downloaded: ${errorText(error)}`, 'bad'),
  );

/** Says how calendar apps get the firings. */
const subscription = () =>
  api.token() || dashboardSecret()
    ? [
        button('Download calendar.ics', () => void downloadCalendar(), { class: 'small' }),
        ' Calendar apps cannot subscribe to it, because they do not send a token.',
      ]
    : ['Calendar apps can subscribe to ', h('a', { href: 'calendar.ics' }, 'calendar.ics'), '.'];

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
      h('p', {}, ...subscription()),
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
    const week = this.#data.answer;
    const periods = new Map(store.list().map(({ job }) => [job.name, pausedPeriods(job, store.planned)]));
    const periodsOf = (/** @type {string} */ job) => periods.get(job) ?? [];
    this.#drawNext(dueJobs(periodsOf));

    const notice = this.#data.notice('the calendar');
    const paused = [...periods].filter(([, list]) => list.length > 0);
    const notes = calendarNotes();
    redraw(this.#week, [week?.[0].from, paused, notice, notes], () => [
      warning(notice),
      ...notes.map((note) => h('p', { class: 'dim' }, isolated(note))),
      ...(week ? weekCalendar(week, periodsOf, store.now()) : []),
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

/** Says which work the calendar omits, and which of its firings will not run. */
function calendarNotes() {
  const jobs = store.list().map(({ job }) => job);
  const blocked = jobs.filter(skipsFirings).map(({ name }) => name);
  return [
    (store.groups.size > 0 || jobs.some(({ remote }) => remote)) &&
      'The calendar omits the jobs that belong to other hosts.',
    jobs.some(({ after }) => after) &&
      'Only the first jobs of a chain are listed. The later steps start when the jobs before them have ended.',
    blocked.length > 0 &&
      `The firings of ${listed(blocked)} are skipped until a run on a node that is not responding has ended or is given up.`,
  ].flatMap((note) => note || []);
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
