// Puts the results of a job's firings into words.

/** @import {Health} from '../health/job-health.js' */
/** @import {FiringResult, Job, Run, RunningRun} from '../api/types.js' */
import { healthOfOutcome } from '../health/job-health.js';
import { cause, starter } from '../health/status-text.js';
import { resultName } from '../runs/run-plot.js';

/**
 * @typedef {object} ResultText
 * @property {Health} look
 * @property {string} name
 * @property {string} reason
 * @property {string} [run] the ID of the run that the result describes
 */

/** @type {Record<string, Health>} */
const looksWithoutRun = { missed: 'missed', abandoned: 'cancelled', pending: 'waiting', skipped: 'skipped' };

/** @param {FiringResult} firing @param {Job} [job] @returns {ResultText} */
export function resultText({ result, reason = '', runs = [], running = [] }, job) {
  const [active, ended] = [running.at(-1), runs.at(-1)];
  if (active) {
    return ofRunning(active, job);
  }
  if (ended?.outcome === result) {
    return ofRun(ended, job);
  }
  if (result === 'no-record') {
    return { look: 'pending', name: 'No record yet', reason: 'the result has not reached this node' };
  }
  return { look: looksWithoutRun[result] ?? 'disabled', name: result[0].toUpperCase() + result.slice(1), reason };
}

/** @param {Run|RunningRun} run */
const attempt = (run) => ((run.attempt ?? 1) > 1 ? `, attempt ${run.attempt}` : '');

/** @param {Run} run @param {Job} [job] @returns {ResultText} */
const ofRun = (run, job) => ({
  look: healthOfOutcome(run.outcome),
  name: resultName(run.outcome) + attempt(run),
  reason: cause(run) || `started by ${starter(run, job)}`,
  run: run.run_id,
});

/** @param {RunningRun} run @param {Job} [job] @returns {ResultText} */
const ofRunning = (run, job) => ({
  look: run.unreachable ? 'lost' : 'running',
  name: (run.unreachable ? 'Unknown' : 'Running') + attempt(run),
  reason: run.unreachable ? 'the run started, but its node is not responding' : `started by ${starter(run, job)}`,
  run: run.run_id,
});
