// The Upcoming page: the jobs that fire next, the busiest minutes, and a calendar of the week.

/** @import {Health} from '../health/job-health.js' */
import './week-calendar.js';
import { jobAddress } from '../routing/fragments.js';
import { h, isolated, redraw, tableHead } from '../lib/dom.js';
import { countDown } from './firing-list.js';
import { count, utc, when } from '../lib/format.js';
import { pauseOf } from '../health/job-health.js';
import { mark } from '../health/status-icons.js';
import { store } from '../state/store.js';

/** @typedef {{name: string, look: Health, at: number}} Due */

const minute = 60_000;
const maxRows = 8;
const maxBusiest = 3;

class UpcomingPage extends HTMLElement {
  #next = h('div');

  connectedCallback() {
    this.append(
      h('h1', {}, 'Upcoming firings'),
      this.#next,
      h('h2', {}, 'The next seven days'),
      document.createElement('week-calendar'),
    );
    store.on('tick', () => this.#draw());
    document.addEventListener('route', () => this.#draw());
  }

  #draw() {
    // Replacing an element while it is pressed would lose the click.
    if (this.hidden || !store.loaded || this.matches(':active')) {
      return;
    }
    const due = dueJobs();
    const lead =
      due.length === 0
        ? 'No job is scheduled.'
        : `${count(due.length, 'job is', 'jobs are')} scheduled. ${busiestMinutes(due)}`;
    const shown = due.slice(0, maxRows);
    redraw(this.#next, [lead, shown], () => [
      h('p', { class: 'lead' }, lead),
      shown.length > 0 &&
        h(
          'table',
          { class: 'list', 'data-testid': 'due-table' },
          tableHead(['Next jobs', 'Time', 'Due']),
          h('tbody', {}, ...shown.map(row)),
        ),
    ]);
    countDown(this.#next, store.now());
  }
}

/** The next firing of each job that is enabled and not paused, the earliest first. @returns {Due[]} */
function dueJobs() {
  return store
    .list()
    .flatMap(({ job, health: look, nextAt: at }) =>
      at !== null && job.enabled && !pauseOf(job) ? { name: job.name, look, at } : [],
    )
    .sort((a, b) => a.at - b.at);
}

/** @param {Due} due */
function row({ name, look, at }) {
  return h(
    'tr',
    {},
    h('td', {}, mark(look), ' ', h('a', { href: jobAddress(name) }, isolated(name))),
    h('td', { title: utc(at) }, when(at, store.now())),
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
