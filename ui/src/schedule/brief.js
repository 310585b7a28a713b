// Puts a schedule into the few words that fit into a row of the list.

import { any, describe, fields, number } from './describe.js';

const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const plurals = ['Sundays', 'Mondays', 'Tuesdays', 'Wednesdays', 'Thursdays', 'Fridays', 'Saturdays'];

/** The N of "every N", if the field has that form and N divides its range evenly. @param {string} field @param {number} range */
function evenStep(field, range) {
  const step = any(field) ? 1 : Number(/^\*\/(\d+)$/.exec(field)?.[1]);
  return range % step === 0 ? step : 0;
}

/** @param {number} step @param {string} unit */
const every = (step, unit) => (step === 1 ? `Every ${unit}` : `Every ${step} ${unit}s`);

/** The days of a schedule, or '' if they have no short form. @param {import('./describe.js').Fields} f */
function dayWords({ day, weekday }) {
  if (any(weekday)) {
    return any(day) ? 'Daily' : number(day) === null ? '' : `Monthly on day ${day}`;
  }
  if (!any(day)) {
    return '';
  }
  const lower = weekday.toLowerCase();
  const index = number(lower) ?? days.indexOf(lower);
  return lower === 'mon-fri' || lower === '1-5' ? 'Weekdays' : (plurals[index % 7] ?? '');
}

/** The common forms of a schedule, or ''. @param {string} schedule @param {string} suffix names the time zone */
function common(schedule, suffix) {
  const f = fields(schedule);
  if (!f || !any(f.month) || !any(f.year)) {
    return '';
  }
  const on = dayWords(f);
  const [second, minute, hour] = [f.second, f.minute, f.hour].map(number);
  if (on && second === 0 && minute !== null && hour !== null) {
    return `${on} at ${f.hour.padStart(2, '0')}:${f.minute.padStart(2, '0')}${suffix}`;
  }
  const hours = /^(\d+)-(\d+)$/.exec(f.hour)?.map((bound) => bound.padStart(2, '0'));
  if (on && second === 0 && hours && evenStep(f.minute, 60)) {
    const period = `${hours[1]}:00 to ${hours[2]}:59${suffix}`;
    return [every(evenStep(f.minute, 60), 'minute'), period, on !== 'Daily' && on].filter(Boolean).join(', ');
  }
  if (on !== 'Daily') {
    return '';
  }
  if (evenStep(f.second, 60) && any(f.minute) && any(f.hour)) {
    return every(evenStep(f.second, 60), 'second');
  }
  if (second === 0 && evenStep(f.minute, 60) && any(f.hour)) {
    return every(evenStep(f.minute, 60), 'minute');
  }
  return second === 0 && minute !== null && evenStep(f.hour, 24) ? every(evenStep(f.hour, 24), 'hour') : '';
}

/**
 * @param {string} schedule
 * @param {string} zone of the schedule
 * @param {string} readerZone A time of day in this zone needs no explanation.
 * @returns {string} the schedule itself if it is not understood
 */
export function briefly(schedule, zone, readerZone) {
  const fixed = { manual: 'On request', '@reboot': 'At startup' };
  if (schedule === 'manual' || schedule === '@reboot') {
    return fixed[schedule];
  }
  if (/^@every \S+$/.test(schedule)) {
    return schedule.replace('@every', 'Every');
  }
  const place = zone === 'local' ? 'agent time' : zone.replace(/.*\//, '').replaceAll('_', ' ');
  const suffix = zone === readerZone ? '' : ` ${place}`;
  return common(schedule, suffix) || describe(schedule, zone).replace(/\.$/, '') || schedule;
}
