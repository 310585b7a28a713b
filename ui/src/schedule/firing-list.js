// The table of the coming firings of a schedule.

/** @import {Firing} from '../api/types.js' */
import { h, labelledTable, setText } from '../lib/dom.js';
import * as format from '../lib/format.js';

// The browser's time zone.
const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
const days = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

/**
 * An instant as the agent writes it in the zone of a job: the browser may not know the zone.
 * @param {string} local RFC 3339
 */
function wall(local) {
  const text = local.slice(0, 19);
  return `${days[new Date(`${text}Z`).getUTCDay()] ?? ''} ${text.replace('T', ' ')}`;
}

/**
 * @param {Firing[]} list
 * @param {string} zone
 * @param {number} now
 */
export function firingList(list, zone, now) {
  const foreign = zone !== here;
  const noted = list.some(({ note }) => note);
  const head = [
    zone === 'local' ? "Agent's time" : zone,
    'Due',
    ...(foreign ? [`Your time (${here})`] : []),
    ...(noted ? ['Note'] : []),
  ];
  return labelledTable(
    head,
    list.map(({ at, local, note }) =>
      h(
        'tr',
        {},
        h('td', { class: 'tight', title: format.utc(at) }, wall(local)),
        h('td', { class: 'tight', 'data-at': at }, format.countdown(Date.parse(at) - now)),
        foreign
          ? h('td', { class: 'tight' }, here === 'UTC' ? format.utc(at).slice(0, 19) : format.when(at, now, true))
          : null,
        noted ? h('td', { text: note ?? '' }) : null,
      ),
    ),
  );
}

/**
 * Brings the countdowns of a table up to date.
 * @param {Element} table
 * @param {number} now
 */
export function countDown(table, now) {
  for (const cell of table.querySelectorAll('[data-at]')) {
    setText(cell, format.countdown(Date.parse(cell.getAttribute('data-at') ?? '') - now));
  }
}
