// The orders of the job list. Everything is pure.

/** @import {Entry} from '../state/store.js' */
import { missingHost, usual } from '../health/job-health.js';

/**
 * Each order has a label and a sort key. The lowest key comes first.
 * @type {Record<string, [string, (entry: Entry) => number|string]>}
 */
export const orders = {
  '': ['As configured', () => 0],
  name: ['By name', ({ job }) => job.name],
  // The list does not show the next run of a running job.
  next: ['By next run', ({ job, nextAt }) => (job.running || nextAt === null ? Number.MAX_VALUE : nextAt)],
  last: ['By last run', ({ job }) => (job.last_run ? -Date.parse(job.last_run.finished_at) : 0)],
  slow: ['Slowest first', ({ job }) => -(usual(job.history) ?? job.last_run?.duration ?? -1)],
};

/** Compares names so that web2 comes before web10. */
export const compareNames = new Intl.Collator('en', { numeric: true }).compare;

/**
 * @param {number|string} a
 * @param {number|string} b
 */
function compareKeys(a, b) {
  return typeof a === 'string' ? compareNames(a, String(b)) : a - Number(b);
}

/**
 * Sorts jobs. Those with equal keys keep the order of the configuration.
 * @template {Entry} T
 * @param {T[]} entries
 * @param {string} order a key of orders
 */
export function sorted(entries, order) {
  const [, keyOf] = orders[order];
  return entries
    .map((entry) => ({ entry, key: keyOf(entry) }))
    .sort((a, b) => compareKeys(a.key, b.key) || a.entry.order - b.entry.order)
    .map(({ entry }) => entry);
}

/**
 * Groups jobs by the host that they wait for or belong to, with the hosts in the order of their names.
 * @param {Entry[]} entries
 * @returns {[string, Entry[]][]}
 */
export function byHost(entries) {
  /** @type {Map<string, Entry[]>} */
  const hosts = new Map();
  for (const entry of entries) {
    const host = missingHost(entry.job) ?? entry.job.host ?? '';
    const list = hosts.get(host) ?? [];
    list.push(entry);
    hosts.set(host, list);
  }
  return [...hosts].sort(([a], [b]) => compareNames(a, b));
}
