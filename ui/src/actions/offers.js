// Decides which actions a job, a run or a step offers, and what each of them acts on. perform.js carries them out.
// The first action on a problem is the remedy that the agent has chosen. Everything is pure.

/** @import {Condition, Job, Run, RunningRun, Step} from '../api/types.js' */
/** @import {Selection} from './undone.js' */
import { selectionOf, undoneOf } from './undone.js';
import { split } from '../api/qualified-names.js';
import { stopped } from '../chains/chains.js';
import { activeRuns, featuredRun, isApproval, problemsOf } from '../health/job-health.js';

/**
 * A start of a past firing that does not depend on a plan. problem is the condition whose remedy the start follows.
 * @typedef {{job: string, label: string, firing: string} & (
 *   {kind: 'retry', from: string[]}
 *   | {kind: 'rerun', again: boolean, node?: string, run?: string, problem?: Condition})} Repeat
 */

/**
 * An action, with the identity of the thing that it acts on. A repair has a different offer for the case that the
 * agent cannot repair the firing. The job of a dismissal is '' if it covers the jobs in the list.
 * @typedef {Repeat | {job: string, label: string} & (
 *   {kind: 'decide', verb: 'Approve'|'Reject', firing: string, again: boolean}
 *   | {kind: 'repair', firing: string, node?: string, problem: Condition, otherwise: Repeat}
 *   | {kind: 'dismiss', selection: Selection, isCleanup?: boolean}
 *   | {kind: 'round'}
 *   | {kind: 'give-up'}
 *   | {kind: 'run', node?: string, repeated?: string}
 *   | {kind: 'stop', run?: RunningRun}
 *   | {kind: 'drop'})} Offer
 */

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

/**
 * The actions of a job, or of one of its runs.
 * @param {Job} job
 * @param {Partial<Run>} [selected] the run that the user has opened
 * @param {boolean} [isStep] whether the job is part of a chain
 * @returns {Offers}
 */
export function offersFor(job, selected, isStep = false) {
  const run = { ...extraRun(job.name), label: job.parameters ? 'Run …' : 'Run now', repeated: selected?.run_id };
  const [main = run, reject] = selected ? offersOfRun(job, selected, isStep) : advised(job, isStep);
  const isDismissible = undoneOf(job).length > 0 || problemsOf(job).some(({ code }) => code === 'skipped');
  const dismiss = isDismissible ? dismissal(selectionOf(job), job.name) : undefined;
  // With lostAfter, the remedy is to wait, but the user may know that the host is down.
  const giveUp = job.waits_for && main.kind !== 'give-up' && job.running_on?.some(({ unreachable }) => unreachable);
  return {
    main: main.kind === 'run' ? { ...run, node: main.node } : main,
    reject,
    extra: main.kind === 'run' ? undefined : run,
    dismiss,
    giveUp: giveUp ? givingUp(job.name) : undefined,
    stop: stopOffer(job, selected),
  };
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
 * @param {Job} job
 * @param {Condition} problem
 * @param {boolean} isStep
 * @returns {Offer|undefined}
 */
function remedyOffer({ name: job, after, remote, running_on: runs }, problem, isStep) {
  const { kind, code, remedy, undone, node, run_id: run } = problem;
  const { action, at, to, from, steps, lost, again = true } = remedy ?? {};
  const firing = at ?? undone?.last ?? to ?? from ?? '';
  const label = kind === 'missed' ? 'Catch up' : 'Run again';
  /** @type {Repeat} */
  const rerun = { kind: 'rerun', label, job, firing, again, node, run, problem };
  switch (action) {
    case 'repair': {
      const hasRoundBegun = isStep && !remote && (kind !== 'missed' || Boolean(after?.length));
      const otherwise = hasRoundBegun ? retry(job, firing, false) : rerun;
      return { kind: 'repair', label: otherwise.label, job, firing, node, problem, otherwise };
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
 * @param {Partial<Run>} run
 * @param {boolean} isStep
 * @returns {Offer[]}
 */
function offersOfRun(job, { firing, outcome, node, run_id: id }, isStep) {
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
