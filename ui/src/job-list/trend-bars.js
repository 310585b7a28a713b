// The bars of the newest runs: height by duration, with a dot below those that did not succeed.

/** @import {HistoryEntry} from '../api/types.js' */
import { healthOfOutcome, healths } from '../health/job-health.js';
import { count } from '../lib/format.js';
import { setAttribute, setText, svg } from '../lib/dom.js';

const limit = 20;
const height = 20;
const step = 5;
const kinds = /** @type {const} */ (['ok', 'failed', 'cancelled', 'lost']);

/** Makes the drawing, empty. One path per outcome keeps thousands of rows cheap. */
export function trend() {
  return svg(
    'svg',
    { class: 'trend', viewBox: `0 0 ${limit * step} ${height}`, role: 'img' },
    ...kinds.map((kind) => svg('path', { class: `is-${kind}` })),
    svg('title'),
  );
}

/**
 * Draws runs, oldest first; the newest is at the right.
 * @param {SVGSVGElement} drawing
 * @param {HistoryEntry[]} history
 */
export function drawTrend(drawing, history) {
  const shown = history.slice(-limit);
  const longest = Math.max(0.001, ...shown.map((run) => run.duration ?? 0));
  /** @type {Record<string, string>} */
  const paths = {};
  /** @type {Record<string, number>} */
  const counts = {};
  shown.forEach((run, i) => {
    const kind = healthOfOutcome(run.outcome);
    // Square roots, or one long run would flatten all others.
    const tall = Math.max(3, Math.round(height * Math.sqrt((run.duration ?? 0) / longest)));
    const x = (limit - shown.length + i) * step;
    paths[kind] =
      `${paths[kind] ?? ''}M${x} ${height}v${-tall}h${step - 1.5}v${tall}z${kind === 'ok' ? '' : `m0 2h${step - 1.5}v3h${1.5 - step}z`}`;
    counts[kind] = (counts[kind] ?? 0) + 1;
  });
  kinds.forEach((kind, i) => setAttribute(drawing.children[i], 'd', paths[kind] ?? ''));
  const words = kinds.filter((kind) => counts[kind]).map((kind) => `${counts[kind]} ${healths[kind].toLowerCase()}`);
  setText(
    drawing.children[kinds.length],
    shown.length ? `Durations of the last ${count(shown.length, 'run')}: ${words.join(', ')}` : 'No runs yet',
  );
}
