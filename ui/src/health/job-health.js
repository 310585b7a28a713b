// Chooses the icon of a job. Only the agent decides whether a job has a problem.

/** @import {Condition, HistoryEntry, Job, JobHealth, Pause, Run} from '../api/types.js' */

/** @typedef {'failed'|'missed'|'overdue'|'lost'|'blocked'|'approval'|'running'|'waiting'|'paused'|'cancelled'|'skipped'|'over'|'pending'|'ok'|'disabled'} Health */

/**
 * Display names, the most severe first.
 * @type {Record<Health, string>}
 */
export const healths = {
  failed: 'Failing',
  missed: 'Missed',
  overdue: 'Overdue',
  lost: 'Lost',
  blocked: 'Blocked',
  approval: 'Needs approval',
  running: 'Running',
  waiting: 'Waiting',
  paused: 'Paused',
  cancelled: 'Cancelled',
  skipped: 'Skipped',
  over: 'No open problem',
  pending: 'Not run yet',
  ok: 'Succeeded',
  disabled: 'Disabled',
};

/** @type {Record<string, Health>} */
const outcomes = {
  success: 'ok',
  failure: 'failed',
  cancelled: 'cancelled',
  lost: 'lost',
  missed: 'missed',
  'not-yet': 'waiting',
  skipped: 'skipped',
};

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
  const took = history
    .flatMap((run) => (run.outcome === 'success' && run.duration !== null ? [run.duration] : []))
    .sort((a, b) => a - b);
  return took.length < 3 ? null : (took[Math.floor(took.length / 2)] ?? null);
}

// Differences in duration below this many seconds are ignored.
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
 * The runs in progress on reachable nodes.
 * @param {Job} job
 */
export const activeRuns = (job) => (job.running_on ?? []).filter((run) => !run.unreachable);

/**
 * The age in seconds of the oldest run in progress, or null.
 * @param {Job} job
 * @param {number} now
 */
export function runningFor(job, now) {
  const [first] = activeRuns(job);
  return first ? Math.max(0, now - Date.parse(first.started_at)) / 1000 : null;
}

/**
 * What the agent has found of one kind, if anything.
 * @param {{health?: JobHealth}} job
 * @param {Condition['kind']} kind
 */
export const condition = ({ health }, kind) => health?.conditions?.find((found) => found.kind === kind);

/** The looks of the conditions that are problems. @type {Record<string, Health>} */
export const problemLooks = {
  stopped: 'failed',
  failing: 'failed',
  missed: 'missed',
  overdue: 'overdue',
  'long-running': 'overdue',
};

/** What is wrong with a job, the worst first. @param {Job} job */
export const problemsOf = ({ health }) => (health?.conditions ?? []).filter(({ kind }) => kind in problemLooks);

/** Whether a job has problems or is blocked, and all of that is silenced. @param {Job} job */
export function isSilenced(job) {
  const problems = problemsOf(job).concat(condition(job, 'blocked') ?? []);
  return problems.length > 0 && problems.every(({ silenced }) => silenced);
}

/**
 * Whether the problem of an earlier job keeps a step from running. The unrelated field job.blocked is about
 * onlyIfLastSucceeded.
 * @param {Job} job
 */
export const isBlocked = (job) => condition(job, 'blocked') !== undefined;

/** The host that does not answer, if that is all that is wrong with a job. @param {Job} job */
export function missingHost(job) {
  const problems = problemsOf(job);
  return problems.length === 1 && problems[0].code === 'host-down' ? problems[0].node : undefined;
}

/** Whether a job is stopped on all of its hosts. @param {{health?: JobHealth}} job */
export const runsNowhere = (job) => condition(job, 'stopped') !== undefined && !job.health?.runs_on;

/** Whether the firings of a job are skipped until its run on a node that is not responding has ended. @param {Job} job */
export const skipsFirings = (job) =>
  job.concurrencyPolicy === 'Forbid' &&
  job.waits_for !== undefined &&
  Boolean(job.running_on?.some((run) => run.unreachable));

/**
 * The ID of the run that a job's page shows: the active one, the cause of its problem, or the newest run or poll.
 * @param {Job} job
 */
export function featuredRun(job) {
  const problem = problemsOf(job).find((found) => found.run_id);
  // A run on a healthy host must not hide the failure on another.
  const host = job.failing_on && problem?.node;
  const active = activeRuns(job).findLast((run) => !host || run.node === host);
  return (active ?? problem ?? condition(job, 'waiting') ?? job.last_run)?.run_id;
}

/** A pause of a job on any node. @param {Job} job */
export const anyPause = (job) => job.paused ?? job.paused_on?.[0];

/** All pauses of a job: those on all nodes, and then those of single nodes. @param {Job} [job] @returns {Pause[]} */
export function pausesOf(job) {
  const { paused, other_pauses: others = [], paused_on: onNodes } = job ?? {};
  const isListedByNode = onNodes && !paused?.everywhere;
  return [...(paused && !isListedByNode ? [paused] : []), ...others, ...(onNodes ?? [])];
}

/** Whether a job waits for a decision instead of running a command. @param {Job} job */
export const isApproval = (job) => job.command === '' && !job.remote;

/** Whether the record of an approval is a user's rejection. @param {Partial<Run>|null} [run] */
export const isRejection = (run) => run?.trigger === 'manual' && ['failure', 'cancelled'].includes(run.outcome ?? '');

/**
 * When the next attempt of a firing is due, if one is pending.
 * @param {Job} job
 * @param {Partial<Run>[]} records all records of the firing on the relevant hosts, the oldest first
 * @param {boolean} perHost whether each host retries on its own, which only its records show
 */
export function nextAttempt(job, records, perHost) {
  const last = records.at(-1);
  return perHost || job.remote || job.retry?.firing === last?.firing ? last?.retry_at : undefined;
}

/** The pause that keeps a job from running, if any. @param {Job} job */
export const pauseOf = (job) => condition(job, 'paused') && anyPause(job);

/**
 * Whether the newest run failed, also while the next one is running. A lost run has its own look.
 * @param {Job} job
 */
export function failing(job) {
  const onlyLost = job.last_run?.outcome === 'lost' && !job.blocked && !job.failing_on;
  return condition(job, 'failing') !== undefined && !onlyLost;
}

/** Whether the newest record is of a retry that never started, so that the failure before it is final. @param {Job} job */
export const droppedRetry = ({ last_run: last }) =>
  last?.outcome === 'cancelled' && (last.attempt ?? 1) > 1 && !last.started_at;

/**
 * A problem takes precedence over a pause or a new run, so that neither hides it.
 * @param {Job} job
 * @returns {Health}
 */
export function healthOf(job) {
  // A job that this machine cannot run is not enabled here, but it has a problem or runs elsewhere.
  if (!job.enabled && problemsOf(job).length === 0 && !job.health?.runs_on) {
    return 'disabled';
  }
  if (condition(job, 'stopped') || failing(job)) {
    return 'failed';
  }
  if (condition(job, 'missed')) {
    return 'missed';
  }
  if (condition(job, 'failing')) {
    return 'lost';
  }
  if (condition(job, 'overdue') || condition(job, 'long-running')) {
    return 'overdue';
  }
  if (isBlocked(job)) {
    return 'blocked';
  }
  if (job.running && !job.waits_for) {
    return job.waiting && activeRuns(job).length === 0 ? 'waiting' : 'running';
  }
  if (pauseOf(job)) {
    return 'paused';
  }
  if (job.awaiting) {
    return 'approval';
  }
  if ((job.owed && !job.after) || job.waiting || job.waits_for || condition(job, 'waiting')) {
    return 'waiting';
  }
  return condition(job, 'skipped') ? 'skipped' : settledLook(job.last_run?.outcome ?? '');
}

/**
 * The look of a newest run in which the agent sees no problem. It may have failed on a host that was removed.
 * @param {string} outcome
 * @returns {Health}
 */
export function settledLook(outcome) {
  const look = healthOfOutcome(outcome);
  return look === 'failed' || look === 'lost' ? 'over' : look;
}

/**
 * Jobs whose newest runs ended with the same line, the largest group of two or more.
 * @param {Job[]} jobs failing ones
 * @returns {Job[]}
 */
export function withSameError(jobs) {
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
