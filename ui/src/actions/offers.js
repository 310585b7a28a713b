// Decides which actions a job, a run or a step offers, and what each of them acts on. perform.js carries them out.
// The first action on a problem is the remedy that the agent has chosen. Everything is pure.

/** @import {Condition, Job, Run, RunningRun, Step} from '../api/types.js' */
/** @import {Selection} from './undone.js' */
import { selectionOf, selectionOfRun, undoneOf } from './undone.js';
import { split } from '../api/qualified-names.js';
import { stopped } from '../chains/chains.js';
import { activeRuns, featuredRun, isApproval, problemsOf } from '../health/job-health.js';

/**
 * A deliberate start of a past firing, which does not depend on a plan. problem is the condition whose remedy it follows.
 * @typedef {{job: string, label: string, firing: string} & (
 *   {kind: 'retry', from: string[]}
 *   | {kind: 'rerun', again: boolean, node?: string, run?: string, problem?: Condition})} Repeat
 */

/**
 * An action, with the identity of the thing that it acts on. A repair of one firing also has the Repeat with which the
 * user can override the plan. The job of a repair or a dismissal is '' if it covers the jobs in the list.
 * @typedef {Repeat | {job: string, label: string} & (
 *   {kind: 'decide', verb: 'Approve'|'Reject', firing: string, again: boolean}
 *   | {kind: 'repair', selection: Selection, otherwise?: Repeat}
 *   | {kind: 'dismiss', selection: Selection, isCleanup?: boolean}
 *   | {kind: 'round'}
 *   | {kind: 'give-up'}
 *   | {kind: 'run', node?: string, repeated?: string}
 *   | {kind: 'stop', run?: RunningRun}
 *   | {kind: 'drop'})} Offer
 */

/** A run that the user has opened, with the standing of its firing if that is known. @typedef {Partial<Run> & {standing?: string}} Opened */

/** @typedef {{main: Offer, reject?: Offer, extra?: Offer, dismiss?: Offer, giveUp?: Offer, stop?: Offer}} Offers extra: a run that the main action is not */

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

/** @param {string} job @returns {Offer} */
const givingUp = (job) => ({ kind: 'give-up', label: 'Give up the run', job });

/** @param {Selection} selection @param {string} [job] @returns {Offer & {kind: 'dismiss'}} */
export const dismissal = (selection, job = '') => ({ kind: 'dismiss', label: 'Dismiss …', job, selection });

/** @param {Selection} selection @param {string} [job] @param {Repeat} [otherwise] @returns {Offer & {kind: 'repair'}} */
export const repair = (selection, job = '', otherwise = undefined) => ({
  kind: 'repair',
  label: 'Repair …',
  job,
  selection,
  otherwise,
});

/** Whether only a person can get the work of a firing done. @param {string} [standing] */
export const isLeft = (standing) => standing === 'undone' || standing === 'unknown';

/** Whether the firing of a run, or a run without a firing, may need a repair or a dismissal. @param {Opened} run */
const mayBeLeft = ({ standing, outcome }) =>
  standing && standing !== 'pending' ? isLeft(standing) : ['failure', 'lost', 'cancelled'].includes(outcome ?? '');

/**
 * The actions of a job, or of one of its runs.
 * @param {Job} job
 * @param {Opened} [selected]
 * @param {boolean} [isStep] whether the job is part of a chain
 * @returns {Offers}
 */
export function offersFor(job, selected, isStep = false) {
  const run = { ...extraRun(job.name), label: job.parameters ? 'Run …' : 'Run now', repeated: selected?.run_id };
  const [main = run, reject] = selected ? offersOfRun(job, selected, isStep) : advised(job, isStep);
  // With lostAfter, the remedy is to wait, but the user may know that the host is down.
  const giveUp = main.kind !== 'give-up' && problemsOf(job).some(({ code }) => code === 'interrupted');
  return {
    main: main.kind === 'run' ? { ...run, node: main.node } : main,
    reject,
    extra: main.kind === 'run' ? undefined : run,
    dismiss: dismissOffer(job, selected),
    giveUp: giveUp ? givingUp(job.name) : undefined,
    stop: stopOffer(job, selected),
  };
}

/** Dismisses the firing of a run on its host, or else all open problems. @param {Job} job @param {Opened} [selected] */
function dismissOffer(job, selected) {
  if (selected) {
    return mayBeLeft(selected) ? dismissal(selectionOfRun(job, selected), job.name) : undefined;
  }
  const isDismissible = undoneOf(job).length > 0 || problemsOf(job).some(({ code }) => code === 'skipped');
  return isDismissible ? dismissal(selectionOf(job), job.name) : undefined;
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

/**
 * The decision that a job waits for, or else the remedy of its worst problem that has a button.
 * @param {Job} job
 * @param {boolean} isStep
 * @returns {Offer[]}
 */
const advised = (job, isStep) =>
  job.awaiting
    ? decisions(job.name, job.awaiting[0])
    : problemsOf(job)
        .flatMap((problem) => remedyOffer(job, problem, isStep) ?? [])
        .slice(0, 1);

/**
 * The button for the remedy of a problem. A remedy that only shows information has none.
 * @param {Job} whole
 * @param {Condition} problem
 * @param {boolean} isStep
 * @returns {Offer|undefined}
 */
function remedyOffer(whole, problem, isStep) {
  const { name: job, after, remote, running_on: runs } = whole;
  const { kind, code, remedy, undone, node, run_id: run } = problem;
  const { action, at, to, from, steps, lost, again = true } = remedy ?? {};
  const firing = at ?? undone?.last ?? to ?? from ?? '';
  const label = kind === 'missed' ? 'Catch up' : 'Run again';
  /** @type {Repeat} */
  const rerun = { kind: 'rerun', label, job, firing, again, node, run, problem };
  switch (action) {
    case 'repair': {
      const hasRoundBegun = isStep && !remote && (kind !== 'missed' || Boolean(after?.length));
      return repair(selectionOf(whole), job, hasRoundBegun ? retry(job, firing, false) : rerun);
    }
    case 'dismiss':
      return {
        ...dismissal({ jobs: [split(job).name], node: remedy?.node, from, to }, job),
        isCleanup: code === 'cleanup',
      };
    case 'run':
      return at ? rerun : { ...extraRun(job), node: remedy?.node };
    case 'chain run':
      return newRound(job);
    case 'chain retry':
      return steps ? { kind: 'retry', label: 'Continue round', job, firing, from: steps } : retry(job, firing, false);
    case 'chain approve':
      return lateApproval(job, firing);
    case 'cancel': {
      const hanging = runs?.find((one) => !one.unreachable && (one.run_id === run || (!run && one.node === node)));
      return lost ? givingUp(job) : hanging && { ...stopRun(job, hanging), label: 'Stop the run' };
    }
    default:
      return undefined;
  }
}

/**
 * The actions on the firing of a run. They never act on a different firing.
 * @param {Job} job
 * @param {Opened} run
 * @param {boolean} isStep
 * @returns {Offer[]}
 */
function offersOfRun(job, run, isStep) {
  const { firing, outcome, node, run_id: id } = run;
  const ofRun = problemsOf(job).filter((problem) => problem.run_id === id);
  const offers = ofRun.flatMap((problem) => remedyOffer(job, problem, isStep) ?? []);
  const remedy =
    offers.find((offer) => offer.kind === 'give-up' || ('firing' in offer && offer.firing === firing)) ??
    offers.find((offer) => offer.kind === 'dismiss' && offer.isCleanup);
  if (!firing || !outcome) {
    return remedy ? [remedy] : [];
  }
  if (isApproval(job)) {
    const isWaiting = job.awaiting?.includes(firing);
    return isWaiting ? decisions(job.name, firing) : outcome === 'success' ? [] : [lateApproval(job.name, firing)];
  }
  if (remedy) {
    return [remedy];
  }
  /** @type {Repeat} */
  const repeat =
    isStep && !job.remote
      ? retry(job.name, firing, !mayBeLeft(run))
      : { kind: 'rerun', label: 'Run again', job: job.name, firing, again: true, node, run: id };
  return [mayBeLeft(run) ? repair(selectionOfRun(job, run), job.name, repeat) : repeat];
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
