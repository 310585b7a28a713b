// Decides which actions a job, a run or a step offers, and what each of them acts on. perform.js carries them out.
// Everything is pure.

/** @import {Condition, Job, Run, RunningRun, Step} from '../api/types.js' */
/** @import {Selection} from './undone.js' */
import { earlierFiring, selectionOf, undoneOf } from './undone.js';
import { stopped } from '../chains/chains.js';
import { activeRuns, featuredRun, isApproval, problemsOf } from '../health/job-health.js';

/**
 * A start of a past firing that does not depend on a plan. first is the oldest firing that command would run.
 * @typedef {{job: string, label: string, firing: string} & (
 *   {kind: 'retry', from: string[]}
 *   | {kind: 'rerun', again: boolean, node?: string, run?: string, first?: string, command?: string})} Repeat
 */

/**
 * An action, with the identity of the thing that it acts on. A repair has a different offer for the case that the
 * agent cannot repair the firing. The job of a dismissal is '' if it covers the jobs in the list.
 * @typedef {Repeat | {job: string, label: string} & (
 *   {kind: 'decide', verb: 'Approve'|'Reject', firing: string, again: boolean}
 *   | {kind: 'repair', firing: string, node?: string, first?: string, command: string, otherwise: Repeat}
 *   | {kind: 'dismiss', selection: Selection}
 *   | {kind: 'round'}
 *   | {kind: 'give-up'}
 *   | {kind: 'run', node?: string, repeated?: string}
 *   | {kind: 'stop', run?: RunningRun}
 *   | {kind: 'drop'})} Offer
 */

/** @typedef {{main: Offer, reject?: Offer, extra?: Offer, dismiss?: Offer, stop?: Offer}} Offers extra: a run that the main action is not */

/** Approving and rejecting a round that waits. @param {string} job @param {string} firing @returns {Offer[]} */
export const decisions = (job, firing) =>
  /** @type {const} */ (['Approve', 'Reject']).map((verb) => ({
    kind: 'decide',
    label: verb,
    job,
    verb,
    firing,
    again: false,
  }));

/** @param {string} job @param {string} firing @returns {Offer} */
const lateApproval = (job, firing) => ({
  kind: 'decide',
  label: 'Approve anyway',
  job,
  verb: 'Approve',
  firing,
  again: true,
});

/** @param {string} job @param {string} firing @param {boolean} hasSucceeded @returns {Repeat} */
const retry = (job, firing, hasSucceeded) => ({
  kind: 'retry',
  label: hasSucceeded ? 'Repeat' : 'Retry from here',
  job,
  firing,
  from: [job],
});

/** @param {string} job @returns {Offer} */
export const newRound = (job) => ({ kind: 'round', label: 'Run the chain', job });

/** @param {string} job @returns {Offer & {kind: 'run'}} */
export const extraRun = (job) => ({ kind: 'run', label: 'Run now', job });

/** @param {string} job @param {RunningRun} [run] absent while no run has begun @returns {Offer} */
export const stopRun = (job, run) => ({ kind: 'stop', label: 'Stop', job, run });

/** @param {Selection} selection @param {string} [job] @returns {Offer} */
export const dismissal = (selection, job = '') => ({ kind: 'dismiss', label: 'Dismiss …', job, selection });

/**
 * The actions of a job, or of one of its runs.
 * @param {Job} job
 * @param {Partial<Run>} [selected] the run that the user has opened
 * @param {boolean} [isStep] whether the job is part of a chain
 * @returns {Offers}
 */
export function offersFor(job, selected, isStep = false) {
  const run = { ...extraRun(job.name), label: job.parameters ? 'Run …' : 'Run now', repeated: selected?.run_id };
  const [main = run, reject] = selected ? offersOfRun(job, selected, isStep) : advised(job, run, isStep);
  const dismiss = undoneOf(job).length > 0 ? dismissal(selectionOf(job), job.name) : undefined;
  return { main, reject, extra: main.kind === 'run' ? undefined : run, dismiss, stop: stopOffer(job, selected) };
}

/**
 * The actions of a step in one round.
 * @param {Step} step
 * @param {string} firing
 * @returns {Offer[]}
 */
export function offersOfStep(step, firing) {
  if (step.needs_approval) {
    return decisions(step.name, firing);
  }
  if (step.approval) {
    return stopped(step) || step.run?.outcome === 'cancelled' ? [lateApproval(step.name, firing)] : [];
  }
  return stopped(step) || step.state === 'succeeded' ? [retry(step.name, firing, step.state === 'succeeded')] : [];
}

/** @param {Condition} problem @param {string} subcommand */
const suggests = ({ command }, subcommand) => command.startsWith(`yacron2 ${subcommand} `);

/**
 * Follows the advice of "yacron2 status".
 * @param {Job} job
 * @param {Offer & {kind: 'run'}} run
 * @param {boolean} isStep
 * @returns {Offer[]}
 */
function advised(job, run, isStep) {
  if (job.awaiting) {
    return decisions(job.name, job.awaiting[0]);
  }
  if (problemsOf(job).some((one) => suggests(one, 'cancel'))) {
    return [{ kind: 'give-up', label: 'Give up the run', job: job.name }];
  }
  const problem = problemsOf(job).find((one) => one.rerun || suggests(one, 'chain run') || suggests(one, 'run'));
  if (problem?.rerun) {
    return repairs(job, problem, isStep);
  }
  if (problem && suggests(problem, 'chain run')) {
    return [newRound(job.name)];
  }
  // A run on a different host would not end the problem.
  return [{ ...run, node: job.clusterPolicy === 'EveryNode' ? problem?.node : undefined }];
}

/**
 * The action on the newest firing that has caused a problem, if any.
 * @param {Job} job
 * @param {Condition} problem
 * @param {boolean} isStep
 * @returns {Offer[]}
 */
function repairs({ name: job, after, remote }, problem, isStep) {
  if (!problem.rerun) {
    return [];
  }
  const { firing, from, again = false } = problem.rerun;
  if (suggests(problem, 'chain approve')) {
    return [lateApproval(job, firing)];
  }
  if (suggests(problem, 'chain retry')) {
    return [from ? { kind: 'retry', label: 'Continue round', job, firing, from } : retry(job, firing, false)];
  }
  const { node, run_id: run, command } = problem;
  const label = problem.kind === 'missed' ? 'Catch up' : 'Run again';
  if (!suggests(problem, 'repair')) {
    return [{ kind: 'rerun', label, job, firing, again, node, run }];
  }
  const first = earlierFiring(problem);
  const hasRoundBegun = isStep && !remote && (problem.kind !== 'missed' || Boolean(after?.length));
  /** @type {Repeat} */
  const otherwise = hasRoundBegun
    ? retry(job, firing, false)
    : { kind: 'rerun', label, job, firing, again, node, run, first, command };
  return [{ kind: 'repair', label: otherwise.label, job, firing, node, first, command, otherwise }];
}

/**
 * The actions on the firing of a run. They never act on a different firing.
 * @param {Job} job
 * @param {Partial<Run>} run
 * @param {boolean} isStep
 * @returns {Offer[]}
 */
function offersOfRun(job, { firing, outcome, node, run_id: id }, isStep) {
  if (!firing || !outcome) {
    return [];
  }
  if (isApproval(job)) {
    const isWaiting = job.awaiting?.includes(firing);
    return isWaiting ? decisions(job.name, firing) : outcome === 'success' ? [] : [lateApproval(job.name, firing)];
  }
  const problem = problemsOf(job).find((one) => one.rerun?.firing === firing && one.run_id === id);
  if (problem) {
    return repairs(job, problem, isStep);
  }
  return isStep && !job.remote
    ? [retry(job.name, firing, outcome === 'success')]
    : [{ kind: 'rerun', label: 'Run again', job: job.name, firing, again: true, node, run: id }];
}

/** @param {Job} job @param {Partial<Run>} [selected] @returns {Offer|undefined} */
function stopOffer(job, selected) {
  const id = selected ? selected.run_id : featuredRun(job);
  const run = activeRuns(job).find((one) => one.run_id === id) ?? (selected ? undefined : activeRuns(job).at(-1));
  if (run || (job.running && !selected)) {
    return stopRun(job.name, run);
  }
  const isOfShownFiring = !selected || selected.firing === job.retry?.firing;
  return job.retry && isOfShownFiring ? { kind: 'drop', label: 'Stop', job: job.name } : undefined;
}
