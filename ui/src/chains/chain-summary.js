// Summarises each chain from the states of its jobs, without asking the agent for a round. Everything is pure.

/** @import {Health} from '../health/job-health.js' */
/** @import {Entry} from '../state/store.js' */
import { chains } from './chains.js';
import { healths, isBlocked, isSilenced, problemsOf } from '../health/job-health.js';
import { sentence } from '../health/status-text.js';
import { listed, when } from '../lib/format.js';

/**
 * @typedef {object} ChainSummary
 * @property {string} label
 * @property {Entry[]} steps in execution order
 * @property {Entry} lead the step whose state is the most urgent
 */

// A step may never have run because its condition was not met, so that says less about its chain than a success.
const unremarkable = ['ok', 'pending', 'disabled'];
const urgencies = [...Object.keys(healths).filter((look) => !unremarkable.includes(look)), ...unremarkable];

/** Whether a step has a problem, is blocked or needs approval. @param {Entry} entry */
export const isStuck = ({ job }) => problemsOf(job).length > 0 || isBlocked(job) || job.awaiting !== undefined;

/** Whether a user has to do something about a step. @param {Entry} entry */
export const needsAction = ({ job }) => job.awaiting !== undefined || problemsOf(job).some(({ silenced }) => !silenced);

/** The lowest rank is the most urgent. @param {Entry} entry */
function rank(entry) {
  const tier = [isStuck(entry) && !isSilenced(entry.job), needsAction(entry), isStuck(entry), true].indexOf(true);
  const preventsRounds = entry.health === 'disabled' && !entry.job.after;
  return tier * urgencies.length + urgencies.indexOf(preventsRounds ? 'paused' : entry.health);
}

/**
 * @param {Entry[]} entries
 * @returns {ChainSummary[]}
 */
export function summarise(entries) {
  if (!entries.some(({ job }) => job.after)) {
    return [];
  }
  const byName = new Map(entries.map((entry) => [entry.job.name, entry]));
  return chains(entries.map(({ job }) => job)).map((names) => {
    const steps = names.flatMap((name) => byName.get(name) ?? []);
    const lead = steps.reduce((worst, step) => (rank(step) < rank(worst) ? step : worst));
    const [{ job: first }] = steps;
    return { label: first.remote ? first.name : (first.dag ?? first.name), steps, lead };
  });
}

/** The start of the newest round that has reached a job, in milliseconds, or 0. @param {Entry} entry */
function newestRound({ job }) {
  const firings = [job.last_run?.firing, ...(job.running_on ?? []).map((run) => run.firing), ...(job.awaiting ?? [])];
  return Math.max(0, ...firings.map((firing) => Date.parse(firing ?? '') || 0));
}

/**
 * The look of each step. A success in an earlier round does not make a step look finished in the newest round.
 * @param {ChainSummary} chain
 * @returns {Health[]}
 */
export function stepLooks({ steps }) {
  const newest = Math.max(...steps.map(newestRound));
  const isBehind = (/** @type {Entry} */ step) => step.job.after && step.health === 'ok' && newestRound(step) < newest;
  return steps.map((step) => (isBehind(step) ? 'pending' : step.health));
}

/** The state of a chain in a sentence. @param {ChainSummary} chain @param {number} now */
export function chainSentence({ steps, lead }, now) {
  if (lead.health === 'pending') {
    return sentence(lead.job, now);
  }
  if (lead.health === 'ok') {
    const end = Math.max(...steps.map(({ job }) => Date.parse(job.last_run?.finished_at ?? '') || 0));
    return `Done at ${when(end, now)}.`;
  }
  const others = steps.filter((step) => step !== lead && needsAction(step)).map(({ job }) => job.name);
  return `${lead.job.name}: ${sentence(lead.job, now)}${others.length > 0 ? ` Also check ${listed(others)}.` : ''}`;
}
