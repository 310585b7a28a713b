// The firings of the next seven days, one column per day in the browser's time zone.

/** @import {Calendar} from '../api/types.js' */
/** @import {DayEntry} from './upcoming.js' */
import { jobAddress } from '../routing/fragments.js';
import { h, isolated, warning } from '../lib/dom.js';
import { time, utc, when } from '../lib/format.js';
import { dayEntries, isSkipped } from './upcoming.js';

/** @typedef {(job: string) => {from: number, until: number}[]} PeriodsOf the periods in which a job is paused */

/** @param {Calendar} calendar @param {PeriodsOf} periodsOf @param {number} now */
export function weekCalendar({ firings, frequent, truncated }, periodsOf, now) {
  const today = new Date(now);
  const days = Array.from(
    { length: 7 },
    (_, i) => new Date(today.getFullYear(), today.getMonth(), today.getDate() + i),
  );
  const end = truncated ? Date.parse(firings.at(-1)?.at ?? '') : Infinity;
  const column = (/** @type {Date} */ day) => {
    const due = firings
      .filter(({ at }) => new Date(at).toDateString() === day.toDateString())
      .map(({ job, at }) => ({ job, at, skipped: isSkipped(periodsOf(job), Date.parse(at)) }));
    const empty = day.getTime() > end ? 'Not shown' : frequent.length > 0 ? 'No other firings' : 'No firings';
    return h(
      'section',
      {},
      h('h3', {}, day.toLocaleDateString(undefined, { weekday: 'short', day: 'numeric', month: 'short' })),
      due.length > 0 ? h('ul', {}, ...dayEntries(due).map(item)) : h('p', { class: 'dim' }, empty),
    );
  };
  return [
    frequent.length > 0 &&
      h(
        'p',
        { class: 'dim' },
        'These jobs fire more than 24 times a day, and are not listed by day: ',
        isolated(frequent.map((job) => job + pauseRemark(periodsOf(job), now)).join(', ')),
      ),
    warning(truncated ? `The calendar ends at ${when(end, now)}, because there are too many firings.` : ''),
    h('div', { class: 'week' }, ...days.map(column)),
  ];
}

/** @param {{from: number, until: number}[]} periods @param {number} now */
function pauseRemark(periods, now) {
  const words = periods.map(
    ({ from, until }) =>
      `paused${from > now ? ` from ${when(from, now)}` : ''}${until < Infinity ? ` until ${when(until, now)}` : ''}`,
  );
  return words.length > 0 ? ` (${words.join('; ')})` : '';
}

/** @param {DayEntry} entry */
function item({ job, first, last, count, skipped }) {
  const remarks = [count > 1 && `${count} times until ${time(last).slice(0, 5)}`, skipped && 'paused'].filter(Boolean);
  return h(
    'li',
    { class: skipped && 'skipped' },
    h('time', { title: utc(first) }, time(first).slice(0, 5)),
    h('a', { href: jobAddress(job), title: job }, isolated(job)),
    remarks.length > 0 && h('span', { class: 'dim' }, remarks.join(', ')),
  );
}
