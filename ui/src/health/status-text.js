// Describes the state of a job in a sentence.

/** @import {Condition, Job, Run} from '../api/types.js' */
import { forPage } from '../lib/agent-text.js';
import { embedded } from '../lib/text-direction.js';
import { commandText, count, coarse, duration, listed, span, when } from '../lib/format.js';
import {
  activeRuns,
  condition,
  droppedRetry,
  failing,
  healthOf,
  isApproval,
  isRejection,
  isSilenced,
  pauseOf,
  problemsOf,
  runningFor,
  runsNowhere,
  unusual,
  usual,
} from './job-health.js';
import { describe } from '../schedule/describe.js';

/** @param {string|null|undefined} text */
const trimPeriod = (text) => (text ?? '').replace(/\.$/, '');

/** @param {Job} job */
const onSeveralHosts = (job) => (job.ran_on?.length ?? 0) > 1;

// How many runs the history of a job has at most.
const maxHistory = 20;

/** The number of consecutive failures at the end of the history. @param {Job} job */
function streak({ history }) {
  const good = history.findLastIndex((run) => run.outcome !== 'failure');
  return history.length - 1 - good;
}

/** Describes a failure that a later run has not repaired. @param {Condition|undefined} problem @param {number} now */
function earlierFailure(problem, now) {
  const { at, failures = 1 } = problem ?? {};
  if (!at) {
    return 'Failed.';
  }
  return failures > 1 ? `Failed ${count(failures, 'time')}, last at ${when(at, now)}.` : `Failed at ${when(at, now)}.`;
}

/** @param {Job} job @param {Run} last @param {number} now */
function failure(job, last, now) {
  if (isApproval(job) && isRejection(last)) {
    return outcome(last, now, null, job);
  }
  const on = job.failing_on ?? [];
  if (on.some((node) => node !== last.node || onSeveralHosts(job))) {
    return `Failed on ${on.length > 3 ? `${on.slice(0, 2).join(', ')} and ${on.length - 2} more nodes` : on.join(', ')}.`;
  }
  if (last.outcome !== 'failure' && on.length === 0) {
    return droppedRetry(job)
      ? `${job.polls ? 'Polling ended without success' : 'Failed, and its retry was dropped'} at ${when(last.finished_at, now)}.`
      : outcome(last, now, null);
  }
  if (last.outcome !== 'failure') {
    return earlierFailure(condition(job, 'failing'), now);
  }
  const counted = problemsOf(job).find((problem) => problem.run_id === last.run_id)?.failures;
  const [tries, rounds] = [last.attempt ?? 1, counted ?? streak(job)];
  if (tries > 1 && !job.polls) {
    return `Failed ${tries} times since ${when(last.firing ?? last.started_at ?? last.finished_at, now)}.`;
  }
  return rounds > 1
    ? `Failed ${!counted && rounds === maxHistory ? 'at least ' : ''}${rounds} times in a row, last at ${when(last.finished_at, now)}.`
    : `Failed at ${when(last.finished_at, now)}.`;
}

const needsManualRun = 'Skipped until a manual run succeeds.';

/** @param {Job} job @param {number} now */
const pollingSentence = (job, now) =>
  `Waiting: polling until about ${when(condition(job, 'waiting')?.until ?? now, now)}.`;

/** What comes after a failure. @param {Job} job @param {Run} last @param {number} now */
function follows(job, last, now) {
  if (condition(job, 'waiting') && !pauseOf(job)) {
    return pollingSentence(job, now);
  }
  const [run] = activeRuns(job);
  const beganBeforeFailure = run && Date.parse(run.started_at) < Date.parse(last.started_at ?? last.finished_at);
  if (beganBeforeFailure) {
    return `An earlier run has been running on ${run.node} since ${when(run.started_at, now)}.`;
  }
  if (run) {
    return `${run.trigger === 'retry' && !job.polls ? 'Retrying now' : 'Running again'} on ${run.node}.`;
  }
  const due = job.retry?.at ?? last.retry_at; // only the record shows another node's retry of an EveryNode job
  if (!due || job.polls) {
    return job.blocked ? needsManualRun : '';
  }
  if (job.retry?.waits && !pauseOf(job)) {
    return `Retrying later: ${job.retry.waits}.`;
  }
  const wait = Date.parse(due) - now;
  return pauseOf(job)
    ? 'Retrying after the pause.'
    : wait < 1000
      ? 'Retrying now.'
      : `Retrying in ${coarse(wait / 1000)}${last.retry_at && last.node ? ` on ${last.node}` : ''}.`;
}

/** The checks of a job's sla, in words. @type {Record<string, string>} */
const limits = {
  maxTimeSinceSuccess: 'Overdue: no recent run has succeeded.',
  lateAfter: 'Overdue: a run has not started in time.',
  maxRuntime: 'Overdue: running longer than its limit.',
  maxChainRuntime: 'Overdue: its chain has not finished in time.',
  maxConsecutiveFailures: 'Too many runs in a row have failed.',
};

/**
 * The worst problem of a job, if the job's other fields do not describe it.
 * @param {Job} job
 */
function problemWithoutRecord(job) {
  const problems = problemsOf(job);
  const worst = problems.find(({ code }) => code === 'interrupted') ?? problems[0];
  switch (worst?.kind) {
    case 'failing': {
      const ofOtherRun = worst.run_id !== undefined && worst.run_id !== job.last_run?.run_id;
      const inFailingOn = worst.code === 'failure' && job.failing_on && job.last_run;
      return worst.code === 'cleanup' || (ofOtherRun && !inFailingOn) ? worst : undefined;
    }
    case 'missed':
      return job.missed ? undefined : worst;
    case 'overdue':
      return worst.code !== 'no-success' && (job.overdue || job.waits_for) ? undefined : worst;
    default:
      return worst;
  }
}

/** Problems in words, by code or else by kind. @type {Record<string, string>} */
const problemWords = {
  interrupted: 'A run may still be in progress',
  lost: 'A run was lost',
  unaccounted: 'A firing has no record',
  undone: 'Earlier firings are undone',
  cleanup: 'The cleanup has failed',
  skipped: 'Overdue: its condition keeps skipping it',
  stopped: 'Will not run',
  failing: 'Failed',
  missed: 'Missed',
  overdue: 'Overdue',
  'long-running': 'A run lasts too long',
};

/**
 * @param {Job} job
 * @param {Condition} problem
 * @param {number} now
 */
function problemSentence(job, { kind, code = '', node, until, remedy }, now) {
  const isRepairedAlone = job.last_run?.outcome === 'success' && !job.last_run.firing;
  if (kind === 'failing' && isRepairedAlone && remedy?.action === 'chain retry') {
    return 'A manual run has succeeded, but the round has not continued.';
  }
  if (code === 'interrupted' && until) {
    return `Its run will be given up at ${when(until, now, true)}.`;
  }
  const everywhere = kind === 'stopped' && runsNowhere(job);
  const where = node && !everywhere ? ` on ${node}` : '';
  return `${problemWords[code] ?? problemWords[kind]}${where}.`;
}

/**
 * @param {Job} job
 * @param {number} now
 * @returns {string} '' if no firing was missed
 */
function missedSentence(job, now) {
  if (!job.missed) {
    return '';
  }
  const { firing, at, first, count: firings = 1 } = job.missed;
  const node = onSeveralHosts(job) && condition(job, 'missed')?.node;
  const missed = node ? `Missed on ${node}` : 'Missed';
  if (firings > 1) {
    return `${missed} ${count(firings, 'time')} since ${when(first ?? at, now)}.`;
  }
  return `${missed} at ${when(firing ?? at, now)}.`;
}

/** Describes the backlog of a job, or returns ''. @param {Job} job @param {number} now */
const owedSentence = ({ owed, after }, now) =>
  owed && !after ? `${count(owed.count, 'firing')} waiting to run since ${when(owed.first, now)}.` : '';

/**
 * The state of a job in one or two sentences.
 * @param {Job} job
 * @param {number} now
 * @returns {string}
 */
export function sentence(job, now) {
  return (isSilenced(job) ? 'Silenced. ' : '') + problemOrState(job, now) + errorsSentence(job);
}

/** Says that the hosts of a job fail with different errors, or returns ''. @param {Job} job */
function errorsSentence(job) {
  const failures = problemsOf(job).filter(({ code }) => code === 'failure');
  return new Set(failures.map(({ node }) => node)).size > 1 ? ' The hosts have different errors.' : '';
}

/** @param {Job} job @param {number} now */
function problemOrState(job, now) {
  const problem = problemWithoutRecord(job);
  if (problem) {
    const hangs = ['overdue', 'long-running'].includes(problem.kind) && activeRuns(job).length > 0;
    return `${problemSentence(job, problem, now)} ${hangs ? runningSentence(job, now) : missedSentence(job, now) || owedSentence(job, now)}`.trimEnd();
  }
  const runsOn = job.health?.runs_on ? `, still runs on ${listed(job.health.runs_on)}` : '';
  return `${state(job, now)}${condition(job, 'node-pause') ? ` Paused${pausedOn(job)}${runsOn}.` : ''}`;
}

/** Names the nodes that have their own pause of a job. @param {Job} job */
const pausedOn = (job) =>
  job.paused_on && !job.paused?.everywhere ? ` on ${listed(job.paused_on.map((pause) => pause.node ?? ''))}` : '';

/** Points out a slow run, which is not a problem until the agent says so. @param {Job} job @param {number} now */
function runningSentence(job, now) {
  const took = runningFor(job, now);
  if (took === null) {
    return 'Starting.';
  }
  const typical = usual(job.history);
  const slow = (unusual(took, typical) ?? 0) > 1;
  return slow
    ? `Running for ${span(took)}, usually ${duration(typical)}.`
    : `Running since ${when(now - 1000 * took, now)}.`;
}

/** @param {Job} job @param {number} now */
function pausedSentence(job, now) {
  const pause = pauseOf(job);
  const until = pause?.until ? ` until ${when(pause.until, now)}` : '';
  const note = pause?.note ? `: ${embedded(trimPeriod(pause.note))}` : '';
  return `Paused${pausedOn(job)}${until}${note}.`;
}

/** @param {Job} job @param {number} now */
function blockedSentence(job, now) {
  return [
    `Blocked by ${condition(job, 'blocked')?.blocked_by ?? 'an earlier job'}.`,
    activeRuns(job).length > 0 && runningSentence(job, now),
    pauseOf(job) && pausedSentence(job, now),
    job.awaiting && 'Needs approval.',
  ]
    .filter(Boolean)
    .join(' ');
}

/** @param {string[]} rounds those that wait, the oldest first @param {number} now */
function approvalSentence([oldest, ...newer], now) {
  return newer.length > 0
    ? `Needs approval for ${newer.length + 1} rounds, the oldest of ${when(oldest, now)}.`
    : `Needs approval for the round of ${when(oldest, now)}.`;
}

/** What a polling job waits for, or ''. Only a command of one line says that by itself. @param {Job} job */
export function awaitedThing(job) {
  const command = commandText(job).trim();
  if (!condition(job, 'waiting') || !command) {
    return '';
  }
  return command.includes('\n') ? 'Waits until its script succeeds.' : `Waits until this succeeds: ${command}`;
}

/** @param {Job} job @param {number} now */
function state(job, now) {
  const last = job.last_run;
  if (last && failing(job)) {
    return [
      failure(job, last, now),
      follows(job, last, now),
      job.overdue && 'Overdue.',
      job.awaiting && approvalSentence(job.awaiting, now),
    ]
      .filter(Boolean)
      .join(' ');
  }

  switch (healthOf(job)) {
    case 'failed':
      return needsManualRun; // this node has no record of the failure
    case 'missed':
      return missedSentence(job, now);
    case 'overdue':
    case 'waiting':
      if (job.waits_for && !job.waiting) {
        return `Its chain is waiting for ${job.waits_for.join(', ')}, which is not responding.`;
      }
      if (job.overdue) {
        return job.overdue.map((limit) => limits[limit] ?? limit).join(' ') + (job.awaiting ? ' Needs approval.' : '');
      }
      if (condition(job, 'waiting') && !job.waiting) {
        return pollingSentence(job, now);
      }
      return job.waiting ? `Waiting for a slot: ${job.waiting}.` : owedSentence(job, now);
    case 'blocked':
      return blockedSentence(job, now);
    case 'approval':
      return approvalSentence(job.awaiting ?? [], now);
    case 'over':
      return `No open problem. Its last run, on ${last?.node}, did not succeed.`;
    case 'skipped':
      return 'Its condition keeps skipping it.';
    case 'running':
      return runningSentence(job, now);
    case 'paused':
      return pausedSentence(job, now);
    case 'disabled':
      return 'Disabled in the configuration.';
    case 'pending':
      return 'Has not run yet.';
    default:
      return last ? outcome(last, now, usual(job.history), job) : '';
  }
}

/** @type {Record<string, string>} */
const verbs = {
  success: 'Done',
  failure: 'Failed',
  cancelled: 'Cancelled',
  lost: 'Lost',
  'not-yet': 'Not ready',
  skipped: 'Skipped',
};

/**
 * How a run ended.
 * @param {Run} run
 * @param {number} now
 * @param {number|null} typical seconds
 * @param {Job} [job]
 */
export function outcome(run, now, typical, job) {
  if (job && isApproval(job) && isRejection(run)) {
    return `Rejected at ${when(run.finished_at, now)}.`;
  }
  const odd = unusual(run.duration, typical) !== null ? `, usually ${duration(typical)}` : '';
  return `${verbs[run.outcome] ?? run.outcome} at ${when(run.finished_at, now)}${run.duration === null ? '' : ` in ${duration(run.duration)}`}${odd}.`;
}

/** Why a run did not succeed. @param {Partial<Run>} run */
export const cause = (run) => run.cause ?? run.fail_reason ?? '';

/**
 * What explains a run best: its error line if the program chose to fail, otherwise the cause. After a
 * timeout or a signal, that line is only how far the program got.
 * @param {Partial<Run>} run
 * @param {Job} [job] knows the error line of its newest run, even if the record lacks it
 */
export function explanation(run, job) {
  const chose = (run.exit_code ?? 0) > 0 && !run.out_of_memory;
  const line = run.error_line ?? (run.run_id === job?.last_run?.run_id && job?.last_error);
  return (chose && line) || cause(run);
}

/**
 * Why a job fails or is blocked, or why a firing was missed or is waiting.
 * @param {Job} job
 */
export function detail(job) {
  const problem = problemWithoutRecord(job);
  if (problem) {
    return forPage(problem.detail, Date.now());
  }
  const last = job.last_run;
  if (last && isApproval(job) && isRejection(last) && (failing(job) || !job.awaiting)) {
    return last.fail_reason ?? '';
  }
  if (last && failing(job)) {
    return last.outcome === 'failure'
      ? explanation(last, job)
      : (job.last_error ?? condition(job, 'failing')?.detail ?? ''); // it failed on another node
  }
  return (
    job.missed?.reason ??
    condition(job, 'blocked')?.detail ??
    (pauseOf(job) || job.awaiting ? '' : (job.owed?.waits ?? ''))
  );
}

/** @type {Record<string, string>} */
export const triggers = {
  schedule: 'the schedule',
  late: 'the schedule, late',
  retry: 'a retry',
  reboot: 'agent startup',
  manual: 'a manual start',
  after: 'its chain',
};

/**
 * Who or what started a run.
 * @param {{trigger?: string, by?: string, outcome?: string}} run
 * @param {Job} [job]
 */
export function starter({ trigger, by, outcome: result }, job) {
  const isPoll = trigger === 'retry' && (result === 'not-yet' || job?.polls);
  return by || (isPoll ? 'a poll' : (triggers[trigger ?? ''] ?? trigger ?? '–'));
}

/** The time zone of a job's schedule. @param {Job} job */
export const zoneOf = (job) => job.timezone ?? (job.utc ? 'UTC' : 'local');

/** The schedule of a job in words, where that is possible. @param {Job} job */
export function scheduleText(job) {
  if (job.after) {
    return job.schedule;
  }
  if (job.schedule === 'manual') {
    return 'Only on request.';
  }
  return describe(job.schedule, zoneOf(job)) || `${job.schedule}, ${zoneOf(job)}`;
}
