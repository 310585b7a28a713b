// Chooses the main action on the page of a job, which follows the advice of "yacron2 status". Everything is pure.

/** @import {Condition, Job, Rerun} from '../api/types.js' */
import { problemsOf } from '../health/job-health.js';

/**
 * @typedef {{kind: 'decide', label: string, firing: string, again: boolean}
 *   | {kind: 'retry', label: string, firing: string, from: string[]}
 *   | {kind: 'rerun', label: string, problem: Condition, rerun: Rerun}
 *   | {kind: 'round', label: string}
 *   | {kind: 'run', label: string, node?: string|undefined}} Advice
 */

/** @param {Condition} problem @param {string} subcommand */
const suggests = ({ command }, subcommand) => command.startsWith(`yacron2 ${subcommand} `);

/** Repeats a round, beginning with a job. @param {Job} job @param {string} firing @returns {Advice} */
export const retryOf = (job, firing) => ({ kind: 'retry', label: 'Retry from here', firing, from: [job.name] });

/**
 * @param {Job} job
 * @returns {Advice}
 */
export function adviceFor(job) {
  if (job.awaiting) {
    return { kind: 'decide', label: 'Approve', firing: job.awaiting[0], again: false };
  }
  const problem = problemsOf(job).find((one) => one.rerun || suggests(one, 'chain run') || suggests(one, 'run'));
  if (problem?.rerun) {
    return adviceForFiring(job, problem, problem.rerun);
  }
  if (problem && suggests(problem, 'chain run')) {
    return { kind: 'round', label: 'Run the chain' };
  }
  // A run on a different host would not end the problem.
  const node = job.clusterPolicy === 'EveryNode' ? problem?.node : undefined;
  return { kind: 'run', label: job.parameters ? 'Run …' : 'Run now', node };
}

/**
 * @param {Job} job
 * @param {Condition} problem
 * @param {Rerun} rerun
 * @returns {Advice}
 */
function adviceForFiring(job, problem, rerun) {
  const { firing, from } = rerun;
  if (suggests(problem, 'chain approve')) {
    return { kind: 'decide', label: 'Approve anyway', firing, again: true };
  }
  if (suggests(problem, 'chain retry')) {
    return from ? { kind: 'retry', label: 'Continue round', firing, from } : retryOf(job, firing);
  }
  return { kind: 'rerun', label: problem.kind === 'missed' ? 'Catch up' : 'Run again', problem, rerun };
}
