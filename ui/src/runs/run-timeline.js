// The timeline on the Runs page: one lane per job, with a bar for each run.

/** @import {RunLane, RunSpan, RunTimeline} from '../api/types.js' */
import { runsAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { Resource, costly } from '../state/resource.js';
import { h, isolated, redraw, svg, warning } from '../lib/dom.js';
import { count, dayOfMonth, time, when } from '../lib/format.js';
import { healthOfOutcome } from '../health/job-health.js';
import { day } from '../lib/periods.js';
import { coverageNote, missingHostsNote } from './record-table.js';
import { resultName, statuses } from './run-plot.js';
import { widened } from '../widgets/filters.js';
import { store } from '../state/store.js';

const maxLanes = 100;
// The size of a lane, in units of the drawing.
const [width, height] = [1000, 16];
// In pixels, as in the style sheets.
const narrowScreen = 760;
const tickSteps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720].map((minutes) => minutes * 60_000);

export class Timeline {
  element = h('div', { class: 'timeline', 'data-testid': 'timeline' });
  /** @type {Record<string, string>} */
  #filters = {};
  #query = new Resource({
    ask: (query) => api.timeline(widened(new URLSearchParams(query))),
    changed: () => this.#draw(),
    isShown: () => this.element.checkVisibility(),
    pace: costly,
  });

  constructor() {
    store.on('events', () => this.#query.invalidate());
    store.on('tick', () => this.element.checkVisibility() && this.#draw());
    addEventListener('resize', () => this.#draw());
  }

  /** Loads the runs that match the filters. @param {Record<string, string>} filters */
  show(filters) {
    this.#filters = filters;
    this.#query.update(String(new URLSearchParams({ ...filters, limit: String(maxLanes) })));
    this.#draw();
  }

  #draw() {
    // Replacing an element while it is pressed would lose the click.
    if (this.element.matches(':active')) {
      return;
    }
    const [{ answer }, notice] = [this.#query, this.#query.notice('the timeline')];
    const maxTicks = innerWidth < narrowScreen ? 4 : 10;
    redraw(this.element, [answer, notice, maxTicks, missingHostsNote()], () => {
      if (!answer) {
        return [h('p', { class: 'pager dim' }, notice || 'Loading …')];
      }
      const [from, to] = [Date.parse(answer.from), Date.parse(answer.to)];
      return [
        warning(notice),
        h('div', { class: 'pager dim' }, h('p', {}, summary(answer, !this.#filters['to'])), legend(answer.lanes)),
        answer.jobs > 0 && axis(from, to, maxTicks),
        ...answer.lanes.map((lane) => laneRow(lane, from, to, this.#filters)),
      ];
    });
  }
}

/** @param {RunTimeline} answer @param {boolean} untilNow */
function summary(answer, untilNow) {
  const { runs, failure, jobs, from, to } = answer;
  const now = store.now();
  const omitted =
    jobs > maxLanes ? `Only ${maxLanes} of ${count(jobs, 'job')} are shown. Use the filters to see the others.` : '';
  const period = untilNow ? `Since ${when(from, now)}` : `From ${when(from, now)} to ${when(to, now)}`;
  return `${period}: ${count(runs, 'run')}, ${failure || 'none'} failed. ${omitted} ${coverageNote(answer, from)}`;
}

/** The results that occur in some spans, the most severe first. @param {RunSpan[]} spans */
const resultsIn = (spans) => statuses.filter((result) => spans.some((span) => span.status === result));

/** @param {RunLane[]} lanes */
function legend(lanes) {
  const keys = resultsIn(lanes.flatMap((lane) => lane.spans)).map((result) =>
    h('span', {}, h('i', { class: `swatch is-${healthOfOutcome(result)}` }), resultName(result)),
  );
  return h('span', { class: 'legend' }, ...keys);
}

/** The position of an instant within a period, from 0 to 1. @param {number} at @param {number} from @param {number} to */
const share = (at, from, to) => Math.min(1, Math.max(0, (at - from) / (to - from)));

/**
 * @param {number} from
 * @param {number} to
 * @param {number} maxTicks
 */
function axis(from, to, maxTicks) {
  const shortest = (to - from) / maxTicks;
  const step = tickSteps.find((length) => length >= shortest) ?? Math.ceil(shortest / day) * day;
  const midnight = new Date(from).setHours(0, 0, 0, 0);
  const ticks = [];
  for (let at = midnight + Math.ceil((from - midnight) / step) * step; at < to - step / 4; at += step) {
    // Noon is on the right day even after a clock change.
    const label = step < day ? time(at).slice(0, 5) : dayOfMonth(new Date(at + day / 2));
    ticks.push(svg('text', { x: `${100 * share(at, from, to)}%`, y: 14, 'text-anchor': 'middle' }, label));
  }
  return h('div', { class: 'lane axis', 'aria-hidden': 'true' }, h('span'), svg('svg', {}, ...ticks));
}

/**
 * @param {RunLane} lane
 * @param {number} from
 * @param {number} to
 * @param {Record<string, string>} filters
 */
function laneRow({ job, spans }, from, to, filters) {
  const present = resultsIn(spans);
  // The most severe results are drawn last, so that nothing covers them.
  const ordered = [...present].reverse().flatMap((result) => spans.filter((span) => span.status === result));
  return h(
    'div',
    { class: 'lane', 'data-job': job },
    h('a', { href: runsAddress('all', { ...filters, job }), title: job }, isolated(job)),
    svg(
      'svg',
      {
        viewBox: `0 0 ${width} ${height}`,
        preserveAspectRatio: 'none',
        role: 'img',
        'aria-label': present.map(resultName).join(', '),
      },
      ...ordered.map((span) => bar(span, from, to)),
    ),
  );
}

/**
 * Problems have taller bars, so that they stand out without colour.
 * @param {RunSpan} span
 * @param {number} from
 * @param {number} to
 */
function bar(span, from, to) {
  const [left, right] = [span.from, span.to].map((at) => width * share(Date.parse(at), from, to));
  const [start, end] = [span.from, span.to].map((at) => when(at, store.now(), true));
  const inset = ['success', 'cancelled', 'not-yet', 'skipped'].includes(span.status) ? height / 4 : 0;
  return svg(
    'rect',
    {
      class: `bar is-${healthOfOutcome(span.status)}`,
      x: left,
      y: inset,
      width: Math.max(right - left, 2),
      height: height - 2 * inset,
    },
    svg('title', {}, `${resultName(span.status)}${span.count > 1 ? ` ${span.count} times` : ''}, ${start} to ${end}`),
  );
}
