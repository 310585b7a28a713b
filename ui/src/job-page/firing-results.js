// Works out what happened to a job's recent firings in the whole cluster, as "yacron2 why" does.

/** @import {Health} from '../health/job-health.js' */
/** @import {Decision, Job, Missed, Run, RunningRun, Why} from '../api/types.js' */
import { healthOfOutcome } from '../health/job-health.js';
import { cause, starter } from '../health/status-text.js';
import { resultName } from '../runs/run-plot.js';

/**
 * What happened to a firing, to a series of firings, or to a manual start.
 * @typedef {object} FiringResult
 * @property {string} at the time of the last firing, or of the manual start
 * @property {string|null} [first] the first firing of a series
 * @property {number} [count] the length of a series
 * @property {Health} look
 * @property {string} result
 * @property {string} [node]
 * @property {string} reason
 * @property {string} [code]
 * @property {string} [run] the ID of the run
 */

/** The codes with which a node leaves a firing to other nodes. They do not say whether the firing ran. */
export const leftToOthers = ['not-leader', 'not-owner', 'excluded'];

/**
 * Merges the runs, missed firings and decisions, the newest first. A decision is listed only if no record says
 * what happened to its firing.
 * @param {Why} why
 * @param {boolean} perNode each node runs every firing, so the record of one node says nothing about another
 * @param {Job} [job]
 * @returns {FiringResult[]}
 */
export function firingResults({ node: here, runs, running = [], missed, decisions, placements = {} }, perNode, job) {
  const results = [
    ...missed.map(ofMissed),
    ...runs.map((run) => ofRun(run, job)),
    ...running.map((run) => ofRunning(run, job)),
  ];
  for (const result of results) {
    result.reason = [result.reason, placements[result.run ?? '']].filter(Boolean).join('; ');
  }
  /** @type {{firing?: string|null, node?: string}[]} */
  const records = [...missed, ...runs, ...running];
  const all = decisions.map((decision) => ({ ...decision, node: decision.node ?? here }));
  const remote = all.filter(({ node }) => node !== here);
  const local = all.filter(({ node }) => node === here);
  for (const decision of [...remote, ...local]) {
    const recorded = records
      .filter(({ node }) => !perNode || node === decision.node)
      .map(({ firing }) => Date.parse(firing ?? ''));
    const [first, last] = [decision.first, decision.firing].map((at) => Date.parse(at ?? ''));
    if (decision.outcome === 'run' || decision.code === 'excluded' || recorded.some((at) => at === last)) {
      continue;
    }
    const partlyRecorded = recorded.some((at) => at >= first && at < last);
    results.push(ofDecision(partlyRecorded ? { ...decision, count: 1 } : decision));
    if (decision.node !== here) {
      records.push(decision); // another node's skip takes precedence over this node's view
    }
  }
  return results.sort((a, b) => Date.parse(a.at) - Date.parse(b.at)).reverse();
}

/** @param {Run|RunningRun} run */
const attempt = (run) => ((run.attempt ?? 1) > 1 ? `, attempt ${run.attempt}` : '');

/** @param {Run} run @param {Job} [job] @returns {FiringResult} */
const ofRun = (run, job) => ({
  at: run.firing ?? run.started_at ?? run.finished_at,
  look: healthOfOutcome(run.outcome),
  result: resultName(run.outcome) + attempt(run),
  node: run.node,
  reason: cause(run) || `started by ${starter(run, job)}`,
  run: run.run_id,
});

/** @param {RunningRun} run @param {Job} [job] @returns {FiringResult} */
const ofRunning = (run, job) => ({
  at: run.firing ?? run.started_at,
  look: run.unreachable ? 'lost' : 'running',
  result: (run.unreachable ? 'Unknown' : 'Running') + attempt(run),
  node: run.node,
  reason: run.unreachable ? 'the run started, but its node is not responding' : `started by ${starter(run, job)}`,
  run: run.run_id,
});

/** @param {Missed} missed @returns {FiringResult} */
const ofMissed = (missed) => ({ ...missed, at: missed.firing ?? missed.at, look: 'missed', result: 'Missed' });

/** @type {Record<string, Health>} */
const decisionLooks = { missed: 'missed', abandoned: 'cancelled', pending: 'waiting' };

/** @param {Decision} decision @returns {FiringResult} */
function ofDecision({ firing, at, first, count, outcome, code, reason, owner, node }) {
  const firings = { at: firing ?? at, first, count };
  if (leftToOthers.includes(code)) {
    return {
      ...firings,
      look: 'pending',
      result: 'No record yet',
      node: owner ?? '',
      reason: 'the result has not reached this node',
    };
  }
  return {
    ...firings,
    look: decisionLooks[outcome] ?? 'disabled',
    result: outcome[0].toUpperCase() + outcome.slice(1),
    node,
    reason,
    code,
  };
}
