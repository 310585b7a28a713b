// A time axis of the last and the next twelve hours, with current problems and next runs.

/** @import {Entry} from '../state/store.js' */
import { h, redraw } from '../lib/dom.js';
import { time } from '../lib/format.js';
import { pauseOf } from '../health/job-health.js';
import { mark } from '../health/status-icons.js';
import { needsAttention } from '../health/summary.js';

const hour = 3_600_000;
const reach = 12 * hour;

/**
 * It repeats what the rows say, so it is hidden from screen readers.
 * @param {HTMLElement} line
 * @param {Entry[]} entries
 * @param {number} now
 */
export function drawDayLine(line, entries, now) {
  // Half a percent holds one mark, which bounds their number. Failures take precedence.
  const percent = (/** @type {number} */ at) => Math.round((100 * (at - now + reach)) / reach) / 2;
  const problems = [
    ...new Map(
      entries
        .filter(needsAttention)
        .sort((a, b) => Number(a.failing) - Number(b.failing))
        .map(({ job, health, failing }) => {
          const since =
            failing || health === 'lost'
              ? job.last_run?.finished_at
              : (job.missed?.firing ?? job.running_on?.[0]?.started_at ?? job.owed?.first);
          return [Math.max(0, percent(since ? Date.parse(since) : now)), { name: job.name, look: health }];
        }),
    ),
  ];
  const due = [
    ...new Set(
      entries.flatMap(({ job, nextAt }) => (nextAt && !pauseOf(job) && nextAt < now + reach ? percent(nextAt) : [])),
    ),
  ];
  const fullHour = new Date(now + hour / 2).setMinutes(0, 0, 0);
  const place = (/** @type {HTMLElement} */ element, /** @type {number} */ left) => {
    element.style.left = `${left}%`;
    return element;
  };
  redraw(line, [problems, due, Math.floor(now / 60_000)], () => [
    ...[-10, -5, 5, 10]
      .map((n) => fullHour + n * hour)
      .concat(now)
      .map((at) =>
        place(h('time', { class: at === now && 'now' }, at === now ? 'now' : time(at).slice(0, 5)), percent(at)),
      ),
    ...due.map((left) => place(h('i'), left)),
    ...problems.map(([left, { name, look }]) => place(h('span', { title: name }, mark(look, true)), left)),
  ]);
}
