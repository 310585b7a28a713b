// Selects jobs for the agent's repair plan, and describes undone work in words. Everything is pure.

/** @import {Job, RepairWork, Undone} from '../api/types.js' */
import { split } from '../api/qualified-names.js';
import { problemsOf } from '../health/job-health.js';
import { count, listed, shellWord, when } from '../lib/format.js';

/**
 * The jobs of a plan, by the agent's names. An empty selection covers all jobs. Without a period, a plan covers the open problems.
 * @typedef {{jobs?: string[], label?: string, node?: string, from?: string, to?: string}} Selection
 */

/** The problems of a job that a repair or a dismissal can end. @param {Job} job */
export const undoneOf = (job) =>
  problemsOf(job).filter(
    ({ kind, code, undone }) => code !== 'interrupted' && (undone || kind === 'failing' || kind === 'missed'),
  );

/** How many firings of a job are undone. @param {Job} job */
export const undoneCount = (job) => undoneOf(job).reduce((sum, { undone }) => sum + (undone?.count ?? 0), 0);

/** Names some firings: "the firing of 06:00", "3 firings from 06:00 to 08:00". @param {Undone} firings @param {number} now */
export const firingsText = ({ first, last, count: n }, now) =>
  n === 1
    ? `the firing of ${when(first, now)}`
    : `${count(n, 'firing')} from ${when(first, now)} to ${when(last, now)}`;

/** The failing hosts that no remedy covers, because hosts with the same error share one condition. @param {Job} job */
export const furtherHosts = (job) =>
  (job.failing_on ?? []).filter((host) => !undoneOf(job).some(({ node }) => node === host));

/** Names the undone firings of a job, with their hosts if each host has its own. @param {Job} job @param {number} now */
export function undoneText(job, now) {
  const parts = undoneOf(job).flatMap(({ undone, remedy }) =>
    undone ? firingsText(undone, now) + (remedy?.node ? ` on ${remedy.node}` : '') : [],
  );
  const hosts = parts.length > 0 ? furtherHosts(job) : [];
  return [...parts, ...(hosts.length > 0 ? [`the failures on ${listed(hosts)}`] : [])].join(', and ');
}

/** @param {Job} job @returns {Selection} */
export const selectionOf = (job) => ({ jobs: [split(job.name).name], node: job.host });

/** The options of a selection, which have the same names in the query and in the command. @param {Selection} selection */
const optionsOf = ({ label, node, from, to }) =>
  Object.entries({ label, node, from, to }).flatMap(([name, value]) => (value ? [[name, value]] : []));

/** The query of GET /repair. @param {Selection} selection */
export const planQuery = (selection) =>
  new URLSearchParams([...(selection.jobs ?? []).map((job) => ['job', job]), ...optionsOf(selection)]);

/** The command that shows the same plan as planQuery, and carries it out. @param {Selection} selection */
export function repairCommand(selection) {
  const { jobs = [] } = selection;
  const options = optionsOf(selection).flatMap(([name, value]) => [`-${name}`, value]);
  const words = jobs.some((job) => job.startsWith('-')) ? [...options, '--', ...jobs] : [...jobs, ...options];
  return ['yacron2', 'repair', ...words.map(shellWord)].join(' ');
}

// A command with more names would be unreadable, so it keeps the patterns and labels of its selection.
const maxNamed = 100;

/**
 * Narrows a selection to the jobs and the period of some work. A later success does not change the plan of the result.
 * @param {Selection} selection
 * @param {RepairWork[]} work not empty
 * @returns {Selection}
 */
export function pinned(selection, work) {
  const jobs = [...new Set(work.map(({ job }) => job))];
  const times = work
    .flatMap(({ first, last }) => [first, last ?? first])
    .map((at) => new Date(at).toISOString())
    .sort();
  const [from, to] = [times[0], times[times.length - 1]].map((at) => at.replace('.000', ''));
  return { ...(jobs.length > maxNamed ? selection : { jobs, node: selection.node }), from, to };
}

/** @param {RepairWork[]} work */
const firingsIn = (work) => work.reduce((sum, one) => sum + one.count, 0);

/** Counts some work in words: "3 firings and 1 manual run". @param {RepairWork[]} work */
export function amount(work) {
  const manual = firingsIn(work.filter(({ state }) => state === 'manual'));
  const firings = firingsIn(work) - manual;
  const bound = work.some(({ more }) => more) ? 'more than ' : '';
  return [firings > 0 && bound + count(firings, 'firing'), manual > 0 && count(manual, 'manual run')]
    .filter(Boolean)
    .join(' and ');
}

/**
 * Finds the work of a job in the plan for one firing. The plan can also cover other hosts that have a job of this name.
 * @param {RepairWork[]} work
 * @param {string} [node] where the firing has failed
 */
export const workOn = (work, node) => work.find(({ state, host }) => state !== 'manual' && (!host || host === node));
