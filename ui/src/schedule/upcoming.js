// Arranges the coming firings, and finds those that a pause will skip. Everything is pure.

/** @import {Job, PlannedPeriod} from '../api/types.js' */
import { split } from '../api/qualified-names.js';
import { pauseOf, pausesOf } from '../health/job-health.js';
import { selects } from '../lib/name-patterns.js';

// A job with more firings on one day has a single entry.
const maxSeparate = 3;

/**
 * The periods in which a job will not fire. They include their start but not their end.
 * @param {Job} job
 * @param {PlannedPeriod[]} planned
 * @returns {{from: number, until: number}[]}
 */
export function pausedPeriods(job, planned) {
  const { name } = split(job.name);
  // The pause of a single node may leave the job running elsewhere.
  const current = pausesOf(job).filter((pause) => pause.everywhere || pauseOf(job));
  const ahead = planned.filter(
    ({ kind, begun, job: named, match, labels }) =>
      kind === 'pause' && !begun && (match ? selects({ match, labels }, name, job.labels) : named === name),
  );
  return [...current.map(({ since, until }) => ({ from: since, until })), ...ahead].map(({ from, until }) => ({
    from: Date.parse(from),
    until: until ? Date.parse(until) : Infinity,
  }));
}

/** @param {{from: number, until: number}[]} periods @param {number} at */
export const isSkipped = (periods, at) => periods.some(({ from, until }) => from <= at && at < until);

/** @typedef {{job: string, first: string, last: string, count: number, skipped: boolean}} DayEntry */

/**
 * The entries of one day, by time. The firings of a frequent job are combined, but skipped firings stay apart from others.
 * @param {{job: string, at: string, skipped: boolean}[]} firings by time
 * @returns {DayEntry[]}
 */
export function dayEntries(firings) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  firings.forEach(({ job }) => counts.set(job, (counts.get(job) ?? 0) + 1));
  /** @type {DayEntry[]} */
  const entries = [];
  /** @type {Map<string, DayEntry>} */
  const newest = new Map();
  for (const { job, at, skipped } of firings) {
    const entry = newest.get(job);
    if (entry?.skipped === skipped && (counts.get(job) ?? 0) > maxSeparate) {
      [entry.last, entry.count] = [at, entry.count + 1];
    } else {
      const added = { job, first: at, last: at, count: 1, skipped };
      entries.push(added);
      newest.set(job, added);
    }
  }
  return entries;
}
