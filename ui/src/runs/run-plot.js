// A plot of a job's durations and results, with one column per interval.

/** @import {Bucket} from '../api/types.js' */
import { h, svg } from '../lib/dom.js';
import { dayOfMonth, duration, when } from '../lib/format.js';
import { healthOfOutcome, healths } from '../health/job-health.js';
import { labelled } from '../health/status-icons.js';
import { day } from '../lib/periods.js';

/** The results of runs and firings, the most severe first. */
export const results = /** @type {const} */ (['failure', 'missed', 'lost', 'cancelled', 'success']);

// In units of the drawing, in which a column is 10 wide.
const [tall, strip] = [100, 24];
// One failure among a thousand runs must stay visible.
const least = 5;

/** @param {Bucket} bucket */
const runsIn = (bucket) => results.reduce((sum, result) => sum + bucket[result], 0);

/** Polls and skipped runs are not results, but lists and timelines show them. */
export const statuses = [...results, 'not-yet', 'skipped'];

/** The names that differ from those of a job's health. @type {Record<string, string>} */
const names = { failure: 'Failed', 'not-yet': 'Not yet' };

/** @param {string} result */
export const resultName = (result) => names[result] ?? healths[healthOfOutcome(result)];

/**
 * @param {Bucket[]} buckets oldest first
 * @param {number} width of each, in milliseconds
 * @param {number} now
 * @param {(from: number, to: number) => void} choose called with the interval of a column that was clicked
 */
export function runPlot(buckets, width, now, choose) {
  const longest = Math.max(0.001, ...buckets.map((bucket) => bucket.max_duration ?? 0));
  const start = Date.parse(buckets[0].from);
  const totals = results
    .map((result) => /** @type {const} */ ([result, buckets.reduce((sum, bucket) => sum + bucket[result], 0)]))
    .filter(([, n]) => n > 0);
  const column = (/** @type {Bucket} */ bucket, /** @type {number} */ i) => {
    const from = start + i * width;
    const rect = (/** @type {string} */ look, /** @type {number} */ y, /** @type {number} */ height) =>
      svg('rect', { class: look, x: 10 * i + 1, width: 8, y, height });
    const bar = (/** @type {string} */ look, /** @type {number|null} */ seconds) => {
      const height = Math.max(1, (tall * (seconds ?? 0)) / longest);
      return seconds !== null && rect(look, tall - height, height);
    };
    const present = results.filter((result) => bucket[result] > 0);
    let y = tall + 6;
    return svg(
      'g',
      { 'data-runs': runsIn(bucket), onclick: () => choose(from, from + width) },
      svg(
        'title',
        {},
        `From ${when(from, now)}: ${present.map((result) => `${bucket[result]} ${resultName(result).toLowerCase()}`).join(', ')}; average ${duration(bucket.avg_duration)}, longest ${duration(bucket.max_duration)}`,
      ),
      rect('column', 0, tall + 6 + strip),
      bar('longest', bucket.max_duration),
      bar('average', bucket.avg_duration),
      ...present.map((result) => {
        const height = least + ((strip - least * present.length) * bucket[result]) / runsIn(bucket);
        y += height;
        return rect(`result is-${healthOfOutcome(result)}`, y - height, height);
      }),
    );
  };
  // The middle of a column is on its day, also after a change of the clock.
  const label = (/** @type {number} */ at) => (width < day ? when(at, now) : dayOfMonth(new Date(at + width / 2)));
  return totals.length === 0
    ? [h('p', { class: 'dim' }, 'No runs in this period.')]
    : [
        h(
          'p',
          { class: 'scale' },
          h('span', {}, duration(longest)),
          h(
            'span',
            {},
            h('i', { class: 'swatch average' }),
            'average ',
            h('i', { class: 'swatch longest' }),
            'longest',
          ),
        ),
        svg(
          'svg',
          {
            viewBox: `0 0 ${10 * buckets.length} ${tall + 6 + strip}`,
            preserveAspectRatio: 'none',
            role: 'img',
            'aria-label': `Durations and results. The longest run took ${duration(longest)}.`,
          },
          ...buckets.map((bucket, i) => runsIn(bucket) > 0 && column(bucket, i)),
        ),
        h(
          'p',
          { class: 'scale' },
          ...[label(start), label(start + (buckets.length * width) / 2), 'now'].map((text) => h('span', {}, text)),
        ),
        h(
          'p',
          { class: 'totals' },
          ...totals.map(([result, n]) =>
            labelled(healthOfOutcome(result), `${n.toLocaleString('en')} ${resultName(result).toLowerCase()}`),
          ),
        ),
      ];
}
