// Selects jobs for the agent's repair plan, and describes undone work in words. Everything is pure.

/** @import {Job, RepairWork, Run, Undone} from '../api/types.js' */
import { split } from '../api/qualified-names.js';
import { problemsOf } from '../health/job-health.js';
import { between, count } from '../lib/format.js';

/**
 * The jobs of a plan, by the agent's names. An empty selection covers all jobs. Without a period, a plan covers the open problems.
 * @typedef {{jobs?: string[], label?: string, node?: string, from?: string, to?: string, lost?: boolean, paused?: boolean}} Selection
 */

/** The problems of a job that a repair or a dismissal can end. @param {Job} job */
export const undoneOf = (job) =>
  problemsOf(job).filter(
    ({ kind, code, undone }) => code !== 'interrupted' && (undone || kind === 'failing' || kind === 'missed'),
  );

/** Names some firings: "the firing of 06:00", "3 firings from 06:00 to 08:00". @param {Undone} firings @param {number} now */
export const firingsText = ({ first, last, count: n }, now) =>
  `${n === 1 ? 'the firing of' : `${count(n, 'firing')} from`} ${between(first, last, now)}`;

/**
 * Selects the open problems of a job, or its firings in a period.
 * @param {Job} job
 * @param {{from?: string, to?: string, node?: string}} [firings] node counts only if each host has its own firings
 * @returns {Selection}
 */
export function selectionOf(job, { from, to, node } = {}) {
  const isPerHost = (job.clusterPolicy ?? 'EveryNode') === 'EveryNode';
  return { jobs: [split(job.name).name], node: job.host ?? (isPerHost ? node : undefined), from, to };
}

/**
 * Selects the firing of a run on its host. A run without a firing is selected by the second in which it began.
 * @param {Job} job
 * @param {Partial<Run>} run
 */
export function selectionOfRun(job, { firing, started_at: start, finished_at: end, node }) {
  const at = firing ?? (start ?? end)?.replace(/\.\d+/, '');
  return selectionOf(job, { from: at, to: at, node });
}

/** The query of GET /repair. @param {Selection} selection */
export const planQuery = ({ jobs = [], ...options }) =>
  new URLSearchParams([
    ...jobs.map((job) => ['job', job]),
    ...Object.entries(options).flatMap(([name, value]) => (value ? [[name, String(value)]] : [])),
  ]);

/** @param {RepairWork[]} work */
export const firingsIn = (work) => work.reduce((sum, one) => sum + one.count, 0);

/** Counts some work in words: "3 firings and 1 manual run". @param {RepairWork[]} work */
export function amount(work) {
  const manual = firingsIn(work.filter(({ state }) => state === 'manual'));
  const firings = firingsIn(work) - manual;
  const bound = work.some(({ more }) => more) ? 'more than ' : '';
  return [firings > 0 && bound + count(firings, 'firing'), manual > 0 && count(manual, 'manual run')]
    .filter(Boolean)
    .join(' and ');
}
