// The firings of the next seven days, one column per day in the browser's time zone.

/** @import {Calendar} from '../api/types.js' */
/** @import {DayEntry} from './upcoming.js' */
import { jobAddress } from '../routing/fragments.js';
import { h, isolated, warning } from '../lib/dom.js';
import { time, utc, when } from '../lib/format.js';
import { dayEntries, isSkipped } from './upcoming.js';

/** @typedef {(job: string) => {from: number, until: number}[]} PeriodsOf the periods in which a job is paused */

// With thousands of jobs, more entries would make the page slow.
const maxEntries = 1500;

/** @param {Calendar[]} week one calendar for each day @param {PeriodsOf} periodsOf @param {number} now */
export function weekCalendar(week, periodsOf, now) {
  // Today may be almost over, so it does not count.
  const [tomorrow, ...later] = week.slice(1).map(({ frequent }) => new Set(frequent));
  const daily = new Set([...tomorrow].filter((job) => later.every((day) => day.has(job))));
  const withPauses = (/** @type {string} */ job) => job + pauseRemark(periodsOf(job), now);
  const column = (/** @type {Calendar} */ { to, firings, frequent, truncated }) => {
    const due = firings.map(({ job, at }) => ({ job, at, skipped: isSkipped(periodsOf(job), Date.parse(at)) }));
    const entries = dayEntries(due);
    const items = [
      ...frequent.filter((job) => !daily.has(job)).map((job) => frequentItem(job, pauseRemark(periodsOf(job), now))),
      ...entries.slice(0, maxEntries).map(item),
    ];
    return h(
      'section',
      {},
      h('h3', {}, new Date(to).toLocaleDateString(undefined, { weekday: 'short', day: 'numeric', month: 'short' })),
      items.length > 0
        ? h('ul', {}, ...items)
        : h('p', { class: 'dim' }, frequent.length > 0 ? 'No other firings' : 'No firings'),
      warning(truncated || entries.length > maxEntries ? 'The day has too many firings to list them all.' : ''),
    );
  };
  return [
    daily.size > 0 &&
      h(
        'p',
        { class: 'dim' },
        'These jobs fire more than 24 times every day, and are not listed by day: ',
        isolated([...daily].map(withPauses).join(', ')),
      ),
    h('div', { class: 'week' }, ...week.map(column)),
  ];
}

/** @param {string} job @param {string} pauses */
const frequentItem = (job, pauses) =>
  h(
    'li',
    {},
    h('time', {}, 'often'),
    h('a', { href: jobAddress(job), title: job }, isolated(job)),
    h('span', { class: 'dim' }, `more than 24 times${pauses}`),
  );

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
