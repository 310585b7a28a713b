// The structure of chains, and the state of a round in words. Everything is pure.

/** @import {Health} from '../health/job-health.js' */
/** @import {Chain, Job, Step} from '../api/types.js' */
import { isRejection } from '../health/job-health.js';
import { duration, listed, when } from '../lib/format.js';

/** @type {Record<string, Health>} */
const looks = {
  running: 'running',
  succeeded: 'ok',
  retrying: 'failed',
  failed: 'failed',
  blocked: 'blocked',
  missed: 'missed',
  unknown: 'lost',
  lost: 'lost',
};

/** @param {Step} step */
export const needsApproval = (step) => step.needs_approval === true;

/** Whether a step waits for its next poll. @param {Step} step */
export const isPolling = (step) => step.state === 'waiting' && step.run?.outcome === 'not-yet';

/** @param {Step} step one that is polling @param {number} now */
export const pollingWords = ({ run }, now) => `not ready, polling until about ${when(run?.poll_until ?? now, now)}`;

/** Whether a round cannot continue at this step without an operator. @param {Step} step */
export const stopped = (step) => step.stopped ?? ['failed', 'missed', 'unknown', 'lost'].includes(step.state ?? '');

/** @param {Step} step @returns {Health} */
export const stepLook = (step) =>
  needsApproval(step) ? 'approval' : isPolling(step) ? 'waiting' : (looks[step.state ?? ''] ?? 'pending');

/** @param {Step} step */
export function stepState(step) {
  if (needsApproval(step)) {
    return 'needs approval';
  }
  return wasRejected(step) ? 'rejected' : (step.state ?? (step.reason ? 'not known' : 'not run yet'));
}

/** @param {Step} step */
const wasRejected = (step) => step.approval === true && isRejection(step.run);

/**
 * Groups jobs into chains.
 * @param {Job[]} jobs
 * @returns {string[][]} the names in each chain, in execution order
 */
export function chains(jobs) {
  /** @type {Map<string, string[]>} */
  const dependents = new Map(jobs.map(({ name }) => [name, []]));
  const sources = new Map(jobs.map(({ name, after = [] }) => [name, after.filter((other) => dependents.has(other))]));
  sources.forEach((before, name) => before.forEach((source) => dependents.get(source)?.push(name)));

  // A set also visits the names that are added during the loop.
  const ordered = new Set([...sources.keys()].filter((name) => sources.get(name)?.length === 0));
  const lacking = new Map([...sources].map(([name, before]) => [name, before.length]));
  for (const name of ordered) {
    for (const dependent of dependents.get(name) ?? []) {
      lacking.set(dependent, (lacking.get(dependent) ?? 0) - 1);
      if (lacking.get(dependent) === 0) {
        ordered.add(dependent);
      }
    }
  }

  /** @type {Map<string, string[]>} */
  const chainOf = new Map();
  for (const name of ordered) {
    const chain = chainOf.get(name) ?? [];
    if (chain.push(name) === 1) {
      const members = new Set([name]);
      for (const member of members) {
        chainOf.set(member, chain);
        [...(sources.get(member) ?? []), ...(dependents.get(member) ?? [])].forEach((other) => members.add(other));
      }
    }
  }
  return [...new Set(chainOf.values())].filter((chain) => chain.length > 1);
}

/**
 * The steps that depend on one, directly or not.
 * @param {Step[]} steps in execution order
 * @param {string} name
 */
export function downstream(steps, name) {
  const reached = new Set([name]);
  return steps.filter((step) => step.after?.some((before) => reached.has(before)) && reached.add(step.name));
}

/**
 * What a retry does to the later steps of a round.
 * @param {Step[]} steps in execution order
 * @param {string[]} from the steps at which the retry begins
 * @returns {{following: string[], blocked: string[], obstacles: string[]}} obstacles: the steps outside of the retry
 *   that keep the blocked ones from running
 */
export function afterRetry(steps, from) {
  const repeated = new Set(from);
  const unsuccessful = new Set(steps.filter((s) => stopped(s) || s.state === 'blocked').map(({ name }) => name));
  /** @type {[string[], string[], Set<string>]} */
  const [following, blocked, obstacles] = [[], [], new Set()];
  for (const { name, after = [], all_done: runsAnyway } of steps) {
    if (repeated.has(name) || !after.some((before) => repeated.has(before))) {
      continue;
    }
    const outside = runsAnyway ? [] : after.filter((before) => unsuccessful.has(before) && !repeated.has(before));
    const isBlocked = outside.length > 0 || (!runsAnyway && after.some((before) => blocked.includes(before)));
    outside.forEach((before) => obstacles.add(before));
    (isBlocked ? blocked : following).push(name);
    repeated.add(name);
  }
  return { following, blocked, obstacles: [...obstacles] };
}

/**
 * @param {Chain} chain
 * @param {number} now
 * @returns {[string, string]} a headline and a sentence
 */
export function roundWords({ name: first, dag, firing, steps }, now) {
  const name = dag ?? first;
  if (!firing) {
    return [`${name} has not run yet`, `The chain has ${steps.length} steps.`];
  }
  const step =
    steps.find(stopped) ??
    steps.find(needsApproval) ??
    steps.find(({ state }) => state === 'running') ??
    steps.find(({ state }) => state !== 'succeeded' && state !== 'skipped');
  if (!step) {
    const end = Math.max(...steps.map(({ run }) => Date.parse(run?.finished_at ?? firing)));
    // A round can start long after its firing.
    const start = Math.min(end, ...steps.map(({ run }) => Date.parse(run?.started_at ?? '') || end));
    const good = steps.filter(({ state }) => state === 'succeeded').length;
    return [
      `${name} finished at ${when(end, now)}`,
      `${good === steps.length ? 'All' : `${good} of`} ${steps.length} steps succeeded in ${duration((end - start) / 1000)}.`,
    ];
  }
  const place = `step ${steps.indexOf(step) + 1} of ${steps.length}`;
  const causes = stopped(step) ? steps.filter(stopped) : [step];
  const later = new Set(causes.flatMap((cause) => downstream(steps, cause.name)));
  const pending = [...later].filter(({ state }) => state === 'blocked' || state === 'waiting').map((one) => one.name);
  const rest = pending.length > 0 ? ` Not started: ${listed(pending)}.` : '';
  if (needsApproval(step)) {
    return [`${name} needs approval at ${place}`, `Approve or reject ${step.name}.${rest}`];
  }
  if (causes.length > 1) {
    const names = listed(causes.map((cause) => cause.name));
    return [
      `${name} stopped at ${causes.length} of its ${steps.length} steps`,
      `These steps need attention: ${names}.${rest}`,
    ];
  }
  const what =
    step.state === 'failed' && step.run
      ? `${wasRejected(step) ? 'was rejected' : 'failed'} at ${when(step.run.finished_at, now)} on ${step.run.node}`
      : `is ${isPolling(step) ? pollingWords(step, now) : stepState(step)}`;
  return [`${name} ${stopped(step) ? 'stopped' : 'is'} at ${place}`, `${step.name} ${what}.${rest}`];
}
