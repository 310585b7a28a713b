// The last weeks of a job, with one cell for each day.

/** @import {Bucket, Standing} from '../api/types.js' */
import { button, h } from '../lib/dom.js';
import { dayOfMonth } from '../lib/format.js';
import { mark } from '../health/status-icons.js';
import { day } from '../lib/periods.js';

/** What a day can show. @type {Record<string, [import('../health/job-health.js').Health, string]>} */
const states = {
  undone: ['failed', 'undone firings'],
  settled: ['over', 'failures, but no firing of this day is undone'],
  done: ['ok', 'succeeded'],
  idle: ['disabled', 'no runs'],
};

/** @param {Bucket} bucket @param {boolean} hasUndone */
function stateOf({ success, failure, missed, lost, cancelled }, hasUndone) {
  if (hasUndone) {
    return 'undone';
  }
  return failure + missed + lost + cancelled > 0 ? 'settled' : success > 0 ? 'done' : 'idle';
}

/**
 * @param {Bucket[]} buckets one for each day, oldest first
 * @param {Standing[]} undone
 * @param {(from: number, to: number) => void} choose called with the day that was clicked
 */
export function calendarStrip(buckets, undone, choose) {
  const cell = (/** @type {Bucket} */ bucket, /** @type {number} */ i) => {
    // The middle of a bucket is on its day, also after a change of the clock.
    const date = new Date(Date.parse(bucket.from) + day / 2);
    const [from, to] = [0, 24].map((hour) => new Date(date).setHours(hour, 0, 0, 0));
    const state = stateOf(
      bucket,
      undone.some(({ first, last }) => Date.parse(first) < to && Date.parse(last) >= from),
    );
    const [look, words] = states[state];
    const label = `${dayOfMonth(date)}: ${words}`;
    const caption = i === 0 || date.getDate() === 1 ? dayOfMonth(date) : String(date.getDate());
    const element = button(caption, () => choose(from, to), {
      class: state,
      title: label,
      'aria-label': label,
    });
    element.append(mark(look, true));
    return element;
  };
  return h('div', { class: 'strip', role: 'group', 'aria-label': 'The last four weeks' }, ...buckets.map(cell));
}
