// The state of one job on each of its hosts. Everything is pure.

/** @import {Health} from '../health/job-health.js' */
/** @import {Job, OpenProblem, Run, RunningRun, RunTotal} from '../api/types.js' */
import { activeRuns, healths, problemLooks, settledLook } from '../health/job-health.js';
import { compareNames } from '../job-list/job-order.js';
import { cause } from '../health/status-text.js';

/**
 * @typedef {object} HostState
 * @property {string} host
 * @property {Health} look
 * @property {string} label
 * @property {string} cause
 * @property {Partial<Run>} [run] the cause of its problem, the active one or the newest
 * @property {RunTotal} [total]
 */

const severities = Object.keys(healths);

/**
 * The hosts that run a job or have run it, the worst first.
 * @param {Job} job
 * @param {RunTotal[]} totals by node
 * @param {OpenProblem[]} problems of all jobs and nodes
 * @param {(host: string) => boolean} isRemoved
 * @returns {HostState[]}
 */
export function hostStates(job, totals, problems, isRemoved) {
  const relevant = [
    ...problems.filter((problem) => problem.job === job.name),
    ...problems.filter((problem) => problem.code === 'member-missing' && problem.jobs?.includes(job.name)),
  ];
  const byHost = new Map(totals.map((total) => [total.name, total]));
  const hosts = new Set([
    ...byHost.keys(),
    ...(job.health?.runs_on ?? []),
    ...activeRuns(job).map((run) => run.node),
    ...relevant.flatMap((problem) => problem.node ?? []),
  ]);
  const states = [...hosts].map((host) => {
    const total = byHost.get(host);
    const active = activeRuns(job).findLast((run) => run.node === host);
    const problem = relevant.find(({ node }) => node === host);
    const [look, label = healths[look]] = problem ? problemLook(problem) : plainLook(active, total, isRemoved(host));
    /** @type {Partial<Run>|undefined} */
    const run = problem?.run_id ? causingRun(problem, job, total) : (active ?? total?.last_run);
    const why = problem?.run_id && run?.outcome ? cause(run) : problem?.cause;
    return { host, look, label, cause: why ?? '', run, total };
  });
  return states.sort(worstFirst);
}

/**
 * @param {HostState} a
 * @param {HostState} b
 */
function worstFirst(a, b) {
  return severities.indexOf(a.look) - severities.indexOf(b.look) || compareNames(a.host, b.host);
}

/**
 * @param {OpenProblem} problem
 * @returns {[Health, string?]} with the label, if that differs
 */
function problemLook({ kind }) {
  if (kind === 'trouble') {
    return ['failed', 'Not responding'];
  }
  return kind === 'stopped' ? ['failed', 'Stopped'] : [problemLooks[kind]];
}

/**
 * The look of a host without a problem.
 * @param {RunningRun|undefined} active
 * @param {RunTotal|undefined} total
 * @param {boolean} removed
 * @returns {[Health, string?]} with the label, if that differs
 */
function plainLook(active, total, removed) {
  if (active) {
    return ['running'];
  }
  if (removed) {
    return ['disabled', 'Removed'];
  }
  return total?.last_run ? [settledLook(total.last_run.outcome)] : ['pending', 'No recent run'];
}

/**
 * As much as is known of the run that caused a problem.
 * @param {OpenProblem} problem
 * @param {Job} job
 * @param {RunTotal} [total]
 * @returns {Partial<Run>}
 */
function causingRun({ run_id: id }, job, total) {
  return [total?.last_run, ...(job.running_on ?? [])].find((run) => run?.run_id === id) ?? { run_id: id };
}
