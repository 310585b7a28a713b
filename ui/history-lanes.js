// Converts events and runs to timeline lanes and heat map cells.

/** @import {AgentEvent, PeerStatus, Run, RunLane} from './types.js' */
/** @import {Entry} from './store.js' */
import { healthOfOutcome, pauseOf } from './health.js';
import { cause } from './job-words.js';
import { statuses } from './members.js';

/**
 * An interval of a lane, in milliseconds of the agent's clock. to is null until it has ended.
 * @typedef {{from: number, to: number|null, kind: string, words: string}} Interval
 */

/** @typedef {{name: string, job: boolean, intervals: Interval[], marks: {at: number, kind: string, words: string}[]}} Lane */

/**
 * The role of this node over time.
 * @param {AgentEvent[]} events oldest first
 * @returns {Interval[]}
 */
export function roleIntervals(events) {
  /** @type {Interval[]} */
  const list = [];
  for (const event of events) {
    if (event.kind === 'role' && event.role) {
      const { role } = event;
      const [kind, words] = !role.enabled
        ? ['is-failed', role.error ?? 'not in the cluster']
        : role.conflict
          ? ['is-failed', 'conflict']
          : !role.quorate
            ? ['is-failed', 'no quorum']
            : role.stopping
              ? ['is-warning', 'stopping']
              : role.is_leader
                ? ['is-running', 'leader']
                : ['is-pending', role.leader ? `leader: ${role.leader}` : 'quorum'];
      push(list, Date.parse(event.at), kind, words);
    }
  }
  return list;
}

/**
 * The statuses of each peer over time, by host.
 * @param {AgentEvent[]} events oldest first
 * @returns {Map<string, {name: string, intervals: Interval[]}>}
 */
export function memberIntervals(events) {
  /** @type {Map<string, {name: string, intervals: Interval[]}>} */
  const lanes = new Map();
  for (const { kind, member, at } of events) {
    if (kind === 'member' && member) {
      const lane = lanes.get(member.host) ?? { name: '', intervals: [] };
      lane.name = member.node_name ?? member.host;
      lanes.set(member.host, lane);
      push(
        lane.intervals,
        Date.parse(at),
        statuses[/** @type {PeerStatus} */ (member.status)]?.kind ?? 'is-disabled',
        member.stopping ? 'stopping' : member.status,
      );
    }
  }
  return lanes;
}

/**
 * Ends the last interval and starts a new one, unless the state is the same.
 * @param {Interval[]} list
 * @param {number} at
 * @param {string} kind
 * @param {string} words
 */
function push(list, at, kind, words) {
  const before = list.at(-1);
  if (before && before.kind === kind && before.words === words) {
    return;
  }
  if (before) {
    before.to = at;
  }
  list.push({ from: at, to: null, kind, words });
}

/**
 * One lane per job with its runs, missed firings and next firing, the most recently active first.
 * Empty lanes are omitted.
 * @param {Entry[]} entries
 * @param {AgentEvent[]} events oldest first
 * @param {number} from
 * @param {number} to
 * @returns {Lane[]}
 */
export function jobLanes(entries, events, from, to) {
  /** @type {Map<string, Lane & {ids: Set<string>, newest: number}>} */
  const lanes = new Map(
    entries.map(({ job }) => [
      job.name,
      { name: job.name, job: true, intervals: [], marks: [], ids: new Set(), newest: 0 },
    ]),
  );
  /** @type {(name: string, run: import('./types.js').Run) => void} */
  const add = (name, run) => {
    const lane = lanes.get(name);
    const id = run.run_id ?? run.finished_at;
    const end = Date.parse(run.finished_at);
    if (lane && !lane.ids.has(id) && run.started_at !== null && end >= from) {
      lane.ids.add(id);
      lane.newest = Math.max(lane.newest, end);
      lane.intervals.push({
        from: Date.parse(run.started_at),
        to: end,
        kind: `is-${healthOfOutcome(run.outcome)}`,
        words: `${run.outcome}${cause(run) && `: ${cause(run)}`}`,
      });
    }
  };
  const hosts = new Map(entries.map(({ job }) => [job.name, job.host]));
  for (const event of events) {
    const host = hosts.get(event.job ?? '');
    if (host && host !== event.node) {
      continue; // a removed host had its own job of that name
    }
    const lane = event.job === undefined ? undefined : lanes.get(event.job);
    if (event.run && event.job !== undefined) {
      add(event.job, event.run);
    } else if (event.missed && lane) {
      const at = Date.parse(event.missed.firing ?? event.missed.at);
      if (at >= from) {
        lane.newest = Math.max(lane.newest, at);
        lane.marks.push({ at, kind: 'missed', words: `missed: ${event.missed.reason}` });
      }
    }
  }
  for (const { job, nextAt } of entries) {
    const lane = lanes.get(job.name);
    if (!lane) {
      continue;
    }
    if (job.last_run) {
      add(job.name, job.last_run);
    }
    if (job.running) {
      const began = job.running_on?.[0]?.started_at;
      lane.newest = Infinity;
      lane.intervals.push({ from: began ? Date.parse(began) : from, to: null, kind: 'is-running', words: 'running' });
    }
    if (nextAt !== null && nextAt <= to && job.enabled) {
      lane.marks.push({
        at: nextAt,
        kind: pauseOf(job) ? 'held' : 'next',
        words: pauseOf(job) ? 'due, but paused' : 'next firing',
      });
    }
  }
  return [...lanes.values()]
    .filter((lane) => lane.intervals.length > 0 || lane.marks.length > 0)
    .sort((a, b) => b.newest - a.newest || (a.name < b.name ? -1 : 1));
}

/**
 * Converts a lane of stored records.
 * @param {RunLane} stored
 * @returns {Lane}
 */
export function storedLane({ job, spans }) {
  /** @type {Lane} */
  const lane = { name: job, job: true, intervals: [], marks: [] };
  // Successes are drawn first, so that they cover nothing else.
  const successes = spans.filter((span) => span.status === 'success');
  const others = spans.filter((span) => span.status !== 'success');
  for (const span of [...successes, ...others]) {
    const from = Date.parse(span.from);
    const to = Date.parse(span.to);
    const words = span.count > 1 ? `${span.count} × ${span.status}` : span.status;
    lane.intervals.push({ from, to, kind: `is-${healthOfOutcome(span.status)}`, words });
    if (span.status === 'missed') {
      lane.marks.push({ at: from, kind: 'missed', words });
    }
  }
  return lane;
}

export const heatBuckets = 24;
// How many runs the agent keeps per job. A full list may lack older runs.
const maxKept = 50;
// A cell has the colour of its worst outcome.
const worst = ['failed', 'lost', 'cancelled', 'ok'];

/**
 * Spreads the runs of a job over the cells of a heat map.
 * @param {Run[]} runs oldest first
 * @param {number} from
 * @param {number} to
 * @returns {{cells: {n: number, failed: number, kind: string}[], unknown: number}} kind: ''
 *   for a cell without a run; unknown: how many of the first cells are older than what is kept
 */
export function heatCells(runs, from, to) {
  const cells = Array.from({ length: heatBuckets }, () => ({ n: 0, failed: 0, kind: '' }));
  const bucket = (/** @type {Run} */ run) =>
    Math.min(Math.floor((heatBuckets * (Date.parse(run.finished_at) - from)) / (to - from)), heatBuckets - 1);
  for (const run of runs) {
    const cell = cells[bucket(run)];
    if (cell) {
      const health = healthOfOutcome(run.outcome);
      cell.n++;
      cell.failed += Number(health === 'failed');
      cell.kind = cell.kind === '' || worst.indexOf(health) < worst.indexOf(cell.kind) ? health : cell.kind;
    }
  }
  return { cells, unknown: runs.length >= maxKept && runs[0] ? Math.max(0, bucket(runs[0])) : 0 };
}
