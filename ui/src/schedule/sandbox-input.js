// Converts the sandbox's input to and from queries, URL fragments, configuration text and the list
// of recent schedules.

import { segments } from '../routing/fragments.js';
import { dayMatchApplies, fields } from './describe.js';

/** @typedef {{schedule: string, zone: string, either: boolean}} ScheduleInput a zone 'local' is that of the agent's machine */

/** The zone of the machine that the agent runs on. */
export const local = 'local';
const limit = 10;

/**
 * The query string of a preview request.
 * @param {ScheduleInput} input
 * @param {number} n how many firings
 */
export function query({ schedule, zone, either }, n) {
  const search = new URLSearchParams({ schedule, n: String(n) });
  if (zone === local) {
    search.set('utc', 'no');
  } else if (zone) {
    search.set('timezone', zone);
  }
  if (either) {
    search.set('dayMatch', 'or');
  }
  return search.toString();
}

/**
 * The URL fragment for sharing an input.
 * @param {ScheduleInput} input
 */
export function address({ schedule, zone, either }) {
  const parts = ['sandbox', schedule, zone, either ? 'or' : ''].map(encodeURIComponent);
  while (parts.at(-1) === '') {
    parts.pop();
  }
  return `#${parts.join('/')}`;
}

/**
 * Parses a URL fragment. Returns null if it belongs to another view.
 * @param {string} hash
 * @returns {ScheduleInput|null}
 */
export function parseAddress(hash) {
  const [what, schedule = '', zone = '', rule = ''] = segments(hash);
  return what === 'sandbox' ? { schedule, zone, either: rule === 'or' } : null;
}

/**
 * Decodes the stored list of recent inputs, skipping invalid items.
 * @param {unknown} stored
 * @returns {ScheduleInput[]}
 */
export function tried(stored) {
  return (Array.isArray(stored) ? stored : [])
    .flatMap((item) => {
      const [schedule, zone, rule] = Array.isArray(item) ? item : [];
      return typeof schedule === 'string' && schedule !== '' && typeof zone === 'string'
        ? [{ schedule, zone, either: rule === 'or' }]
        : [];
    })
    .slice(0, limit);
}

/**
 * Adds or moves an input to the front of the list.
 * @param {ScheduleInput[]} list
 * @param {ScheduleInput} input
 * @returns {string[][]} as it is stored
 */
export function keep(list, input) {
  const same = address(input);
  return [input, ...list.filter((other) => address(other) !== same)]
    .slice(0, limit)
    .map(({ schedule, zone, either }) => [schedule, zone, either ? 'or' : '']);
}

/**
 * The lines of a job's configuration.
 * @param {ScheduleInput} input
 * @param {'yaml'|'hcl'} language
 */
export function lines({ schedule, zone, either }, language) {
  const pairs = [['schedule', JSON.stringify(schedule)]];
  if (zone === local) {
    pairs.push(['utc', 'false']);
  } else if (zone && zone !== 'UTC') {
    pairs.push(['timezone', JSON.stringify(zone)]);
  }
  if (either || bothDays(schedule)) {
    pairs.push([language === 'yaml' ? 'dayMatch' : 'day_match', either ? '"or"' : '"and"']);
  }
  return pairs.map(([key, value]) => (language === 'yaml' ? `${key}: ${value}\n` : `${key} = ${value}\n`)).join('');
}

/**
 * Whether both day fields are restricted, so that dayMatch matters.
 * @param {string} schedule
 */
export function bothDays(schedule) {
  const f = fields(schedule);
  return f !== null && dayMatchApplies(f);
}

/**
 * Splits a schedule into the text before, at and after a problem. If the problem has no position,
 * the first part is the whole schedule.
 * @param {string} schedule
 * @param {{column?: number, message: string}} problem
 * @returns {[string, string, string]}
 */
export function marked(schedule, { column = 0, message }) {
  const letters = [...schedule];
  const before = letters.slice(0, Math.max(0, column - 1)).join('');
  const word = /^[^\s,]*/.exec(letters.slice(Math.max(0, column - 1)).join(''))?.[0] ?? '';
  // The message quotes the invalid part.
  return column > 0 && word !== '' && message.includes(JSON.stringify(word))
    ? [before, word, schedule.slice(before.length + word.length)]
    : [schedule, '', ''];
}
