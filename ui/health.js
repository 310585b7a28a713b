// What a job's state is called. Everything is pure.

/** @import {HistoryEntry, Job} from './types.js' */

/** @typedef {'failed'|'missed'|'late'|'lost'|'running'|'paused'|'cancelled'|'pending'|'ok'|'disabled'} Health */

/**
 * The names, the worst first.
 * @type {Record<Health, string>}
 */
export const healths = {
  failed: 'Failing', missed: 'Missed', late: 'Late', lost: 'Lost', running: 'Running', paused: 'Paused',
  cancelled: 'Cancelled', pending: 'Waiting', ok: 'Fine', disabled: 'Off',
};

/** @type {Record<string, Health>} */
const outcomes = { success: 'ok', failure: 'failed', cancelled: 'cancelled', lost: 'lost' };

/**
 * @param {string} outcome
 * @returns {Health}
 */
export function healthOfOutcome(outcome) {
  return outcomes[outcome] ?? 'pending';
}

/**
 * How long a job usually takes, in seconds: the median of the runs that succeeded. null if there are
 * too few.
 * @param {HistoryEntry[]} history
 */
export function usual(history) {
  const took = history.flatMap((run) => (run.outcome === 'success' && run.duration !== null ? [run.duration] : [])).sort((a, b) => a - b);
  return took.length < 3 ? null : (took[Math.floor(took.length / 2)] ?? null);
}

// Differences of less than that many seconds are nothing to look at.
const notable = 10;

/**
 * How many times as long as usual a run takes, null if that is nothing unusual.
 * @param {number|null|undefined} seconds
 * @param {number|null} typical
 */
export function unusual(seconds, typical) {
  if (seconds === null || seconds === undefined || !typical || Math.abs(seconds - typical) < notable) {
    return null;
  }
  const times = seconds / typical;
  return times >= 2 || times <= 0.4 ? times : null;
}

/**
 * The runs that go on, as far as their nodes can be reached.
 * @param {Job} job
 */
export const going = (job) => (job.running_on ?? []).filter((run) => !run.unreachable);

/**
 * For how many seconds the oldest run goes on, null if none does.
 * @param {Job} job
 * @param {number} now
 */
export function runningFor(job, now) {
  const [first] = going(job);
  return first ? Math.max(0, now - Date.parse(first.started_at)) / 1000 : null;
}

/**
 * Whether the newest run failed, also while the next one is running.
 * @param {Job} job
 */
export function failing(job) {
  return job.enabled && (job.last_run?.outcome === 'failure' || (job.failing_on ?? []).length > 0);
}

/** Whether the reason for which a step waits is a missing approval. @param {string} [reason] */
export const isApproval = (reason) => reason === 'it waits for an approval';

/**
 * A failure outranks a pause: who pauses a broken job must still see that it is broken.
 * @param {Job} job
 * @param {number} now
 * @returns {Health}
 */
export function healthOf(job, now) {
  if (!job.enabled) {
    return 'disabled';
  }
  if (job.running) {
    return job.overdue || (job.waiting && going(job).length === 0) || (unusual(runningFor(job, now), usual(job.history)) ?? 0) > 1 ? 'late' : 'running';
  }
  if (failing(job)) {
    return 'failed';
  }
  if (job.missed) {
    return 'missed';
  }
  if (job.paused) {
    return 'paused';
  }
  return (job.owed && !job.after) || isApproval(job.owed?.waits) || job.waiting || job.overdue ? 'late' : job.last_run ? healthOfOutcome(job.last_run.outcome) : 'pending';
}

/**
 * Jobs whose newest runs ended with the same line, the largest group of two or more.
 * @param {Job[]} jobs failing ones
 * @returns {Job[]}
 */
export function alike(jobs) {
  /** @type {Map<string, Job[]>} */
  const groups = new Map();
  for (const job of jobs) {
    if (job.last_error) {
      groups.set(job.last_error, [...(groups.get(job.last_error) ?? []), job]);
    }
  }
  const largest = [...groups.values()].reduce((a, b) => (b.length > a.length ? b : a), []);
  return largest.length < 2 ? [] : largest;
}
