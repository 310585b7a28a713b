// Status icons. Each has its own shape, so that none depends on colour alone.

/** @import {Health} from './job-health.js' */
/** @import {Props} from '../lib/dom.js' */
import { h, svg } from '../lib/dom.js';
import { healths } from './job-health.js';

/** @type {Record<Health, ['circle'|'path', Props][]>} */
const shapes = {
  failed: [
    ['circle', { cx: 8, cy: 8, r: 7 }],
    ['path', { class: 'cut', d: 'M5.3 5.3l5.4 5.4M10.7 5.3l-5.4 5.4' }],
  ],
  missed: [['circle', { class: 'ring gaps', cx: 8, cy: 8, r: 6 }]],
  waiting: [
    ['circle', { class: 'ring', cx: 8, cy: 8, r: 6 }],
    ['path', { class: 'ring', d: 'M8 4.5V8.5h3' }],
  ],
  overdue: [['path', { d: 'M3 2h10L8 8l5 6H3l5-6z' }]],
  lost: [['path', { class: 'ring', d: 'M4.5 5.5a3.5 3.5 0 1 1 3.5 4v1.2M8 13v1.6' }]],
  blocked: [
    ['circle', { class: 'ring', cx: 8, cy: 8, r: 6 }],
    ['path', { class: 'ring', d: 'M4 4l8 8' }],
  ],
  approval: [
    ['circle', { cx: 8, cy: 4.5, r: 3 }],
    ['path', { d: 'M2 14.5a6 6 0 0 1 12 0z' }],
  ],
  over: [['circle', { cx: 8, cy: 8, r: 3.2 }]],
  running: [['path', { d: 'M4.5 2.5l9 5.5-9 5.5z' }]],
  paused: [['path', { d: 'M4 3h3v10H4zM9 3h3v10H9z' }]],
  cancelled: [['path', { d: 'M4 4h8v8H4z' }]],
  skipped: [['path', { class: 'ring', d: 'M3 4l4 4-4 4M9 4l4 4-4 4' }]],
  pending: [['circle', { class: 'ring', cx: 8, cy: 8, r: 3.2 }]],
  ok: [['path', { class: 'ring', d: 'M2.5 8.5l3.7 3.7 7.3-8' }]],
  disabled: [['path', { class: 'ring', d: 'M4 8h8' }]],
};

/**
 * @param {Health} health
 * @param {boolean} [quiet] hide it from screen readers, because a label is next to it
 */
export function mark(health, quiet = false) {
  return svg(
    'svg',
    {
      class: `mark is-${health}`,
      viewBox: '0 0 16 16',
      role: quiet ? undefined : 'img',
      'aria-label': quiet ? undefined : healths[health],
      'aria-hidden': quiet ? 'true' : undefined,
    },
    !quiet && svg('title', {}, healths[health]),
    ...shapes[health].map(([tag, props]) => svg(tag, props)),
  );
}

/** An icon with its label. @param {Health} health @param {string} [label] */
export const labelled = (health, label = healths[health]) =>
  h('span', { class: 'labelled' }, mark(health, true), ' ', label);

/** A muted loudspeaker. It needs a label next to it. */
export const silenceMark = () =>
  svg(
    'svg',
    { class: 'mark', viewBox: '0 0 16 16', 'aria-hidden': 'true' },
    svg('path', { d: 'M1 5.5h3L8 2v12l-4-3.5H1z' }),
    svg('path', { class: 'ring', d: 'M10.5 6l4 4m0-4l-4 4' }),
  );
