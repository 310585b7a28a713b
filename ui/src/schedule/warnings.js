// Warnings about schedules.

import { any, dayMatchApplies, fields, monthName, number } from './describe.js';

/** @type {Record<number, number>} */
const longest = { 2: 29, 4: 30, 6: 30, 9: 30, 11: 30 };

/** The day of the month to which all firings are limited, or null. @param {import('./describe.js').Fields} f @param {boolean} [either] */
const onlyDay = (f, either) => (either && dayMatchApplies(f) ? null : number(f.day));

/**
 * Which months or years a schedule leaves out, '' if none.
 * @param {string} schedule
 * @param {boolean} [either] one of the two day fields is enough
 */
export function rare(schedule, either) {
  const f = fields(schedule);
  if (!f) {
    return '';
  }
  const [day, month] = [onlyDay(f, either), number(f.month)];
  if (day === 29 && month === 2) {
    return 'This fires in leap years only.';
  }
  return day !== null && day > 28 && day < 32 && any(f.month) ? `Months without a day ${day} are skipped.` : '';
}

/**
 * Lists likely mistakes and unexpected effects of a schedule.
 * @param {string} schedule
 * @param {string} zone
 * @param {boolean} [either] one of the two day fields is enough
 * @returns {string[]}
 */
export function remarks(schedule, zone, either) {
  const f = fields(schedule);
  if (!f) {
    return [];
  }
  const list = [];
  const [day, month, seldom] = [onlyDay(f, either), number(f.month), rare(schedule, either)];
  if (day !== null && month !== null && day > (longest[month] ?? 31)) {
    list.push(`There is no ${monthName(f.month)} ${day}: this never fires.`);
  } else if (seldom) {
    list.push(seldom);
  }
  if (dayMatchApplies(f)) {
    list.push(
      'Day of the month and day of the week are both restricted: dayMatch sets whether one or both must match.',
    );
  }
  const hour = number(f.hour);
  if (zone !== 'UTC' && hour !== null && hour <= 3) {
    list.push(
      'When clocks change, a firing in the skipped hour runs right after it, and a firing in the repeated hour runs once.',
    );
  }
  if (number(f.minute) === 0 && number(f.second) === 0 && (hour === 0 || any(f.hour))) {
    list.push('Many jobs start on the hour. Choose a different minute to spread the load.');
  }
  return list;
}
