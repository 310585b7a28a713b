// What each host is running, and how many jobs it owns. Everything is pure.

/** @import {Cluster, Job, RunningRun} from '../api/types.js' */
/** @import {Group} from '../state/store.js' */
import { split } from '../api/qualified-names.js';
import { compareNames } from '../job-list/job-order.js';

/**
 * @typedef {object} HostWork
 * @property {string} host
 * @property {(RunningRun & {job: string})[]} runs in progress, the oldest first
 * @property {number} owned how many shared jobs it would start now
 * @property {number} own how many jobs belong to this host alone
 */

/**
 * The node that runs a shared job once for the whole cluster, or ''.
 * @param {Job} job
 * @param {Cluster|null} cluster
 */
export function ownerOf({ clusterPolicy, clusterOwner }, cluster) {
  if (clusterPolicy !== 'Leader' && clusterPolicy !== 'PreferLeader') {
    return '';
  }
  return (clusterOwner === undefined ? cluster?.leader : clusterOwner) ?? '';
}

/**
 * @param {string[]} hosts
 * @param {Job[]} jobs
 * @param {Map<string, Group>} groups
 * @param {Cluster|null} cluster
 * @returns {HostWork[]} the busiest host first
 */
export function hostWork(hosts, jobs, groups, cluster) {
  const owners = new Map(Object.entries(cluster?.owned_jobs ?? {}));
  /** @type {Map<string, HostWork>} */
  const work = new Map(hosts.map((host) => [host, { host, runs: [], owned: owners.get(host) ?? 0, own: 0 }]));
  const countOwn = (/** @type {string} */ host) => {
    const found = work.get(host);
    if (found) {
      found.own++;
    }
  };
  groups.forEach((group) => group.hosts.forEach(countOwn));
  for (const job of jobs) {
    job.running_on?.forEach((run) => work.get(run.node)?.runs.push({ ...run, job: job.name }));
    if (job.host && !groups.has(split(job.name).name)) {
      countOwn(job.host);
    }
  }
  work.forEach(({ runs }) => runs.sort((a, b) => Date.parse(a.started_at) - Date.parse(b.started_at)));
  return [...work.values()].sort(
    (a, b) => Math.sign(b.runs.length) - Math.sign(a.runs.length) || compareNames(a.host, b.host),
  );
}
