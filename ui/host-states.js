// The state of one job on each of its hosts. Everything is pure.

/** @import {Health} from './health.js' */
/** @import {Job, Run, RunTotal} from './types.js' */
import { activeRuns, healthOfOutcome, healths, problemLooks, problemsOf } from './health.js';
import { compareNames } from './job-order.js';
import { cause } from './job-words.js';

/**
 * @typedef {object} HostState
 * @property {string} host
 * @property {Health} look
 * @property {string} label
 * @property {string} cause
 * @property {Partial<Run>} [run] the active or the newest one
 * @property {RunTotal} [total]
 */

const severities = Object.keys(healths);

/**
 * The hosts that run a job or have run it, the worst first.
 * @param {Job} job
 * @param {RunTotal[]} totals by node
 * @param {(host: string) => boolean} isRemoved
 * @returns {HostState[]}
 */
export function hostStates(job, totals, isRemoved) {
  const byHost = new Map(totals.map((total) => [total.name, total]));
  const hosts = new Set([
    ...byHost.keys(),
    ...job.health?.runs_on ?? [],
    ...activeRuns(job).map((run) => run.node),
    ...problemsOf(job).flatMap((problem) => problem.node ?? []),
  ]);
  return [...hosts].map((host) => stateOn(job, host, byHost.get(host), isRemoved(host))).sort(worstFirst);
}

/**
 * @param {HostState} a
 * @param {HostState} b
 */
function worstFirst(a, b) {
  return severities.indexOf(a.look) - severities.indexOf(b.look) || compareNames(a.host, b.host);
}

/**
 * @param {Job} job
 * @param {string} host
 * @param {RunTotal|undefined} total
 * @param {boolean} removed
 * @returns {HostState}
 */
function stateOn(job, host, total, removed) {
  const active = activeRuns(job).findLast((run) => run.node === host);
  const last = total?.last_run;
  /** @type {(look: Health, why: string, label?: string) => HostState} */
  const state = (look, why, label = healths[look]) => ({ host, look, label, cause: why, run: active ?? last, total });

  const problem = problemsOf(job).find(({ node }) => node === host);
  if (active) {
    return state('running', '');
  }
  if (problem) {
    const aboutLastRun = last && problem.run_id === last.run_id;
    return state(problemLooks[problem.kind], aboutLastRun ? cause(last) : problem.detail);
  }
  if (removed) {
    return state('disabled', '', 'Removed');
  }
  return last ? state(healthOfOutcome(last.outcome), cause(last)) : state('pending', '', 'No recent run');
}
