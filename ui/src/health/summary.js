// Summarises the agent's verdict on all jobs and nodes. The dashboard does not detect problems itself, so
// that it agrees with "yacron2 status" and with the notifications.

/** @import {Entry} from '../state/store.js' */
/** @import {Pause} from '../api/types.js' */
import { count, listed, time, when } from '../lib/format.js';
import { isBlocked, isSilenced, missingHost, pausesOf, problemsOf } from './job-health.js';
import { foldGroups } from './job-groups.js';
import { roleOf } from '../cluster/members.js';
import { stopsCluster, troubledNodes } from './node-problems.js';
import { store } from '../state/store.js';
import { targetText } from '../lib/name-patterns.js';

/** All jobs, with one entry for each group. */
export const foldedJobs = () => foldGroups(store.list(), store.groups);

/** Whether the agent reports a problem with a job. @param {Entry} entry */
export const hasProblem = ({ job }) => problemsOf(job).length > 0;

/** Whether a job has a problem that counts for the headline. @param {Entry} entry */
export const needsAttention = ({ job }) => problemsOf(job).some(({ silenced }) => !silenced);

/** The problems of the nodes and the cluster that count for the headline. */
export function unsilencedTroubles() {
  // A lost majority cannot be silenced, and a worker reports it only as missing voters.
  const lacksMajority = store.cluster?.worker && !store.cluster.quorate;
  return store.problems.filter(({ silenced }) => !silenced || lacksMajority);
}

export const allJobs = () => store.list().map(({ job }) => job);

/** The nodes that need attention. */
export const nodesToCheck = () => troubledNodes(store.cluster, unsilencedTroubles(), allJobs);

/** The nodes with silenced problems. */
export const silencedNodes = () =>
  troubledNodes(
    store.cluster,
    store.problems.filter(({ silenced }) => silenced),
    allJobs,
  );

/** Why the data is out of date, or ''. */
export function staleness() {
  if (!store.loaded) {
    return 'NO CONNECTION';
  }
  const since = `since ${time(store.goodAt)}`;
  if (store.signedOut) {
    return `SIGNED OUT — no updates ${since}`;
  }
  if (store.link === 'paused') {
    return `PAUSED — no updates ${since}`;
  }
  if (store.stale || store.link === 'lost' || store.link === 'locked') {
    return `STALE DATA — no response ${since}`;
  }
  return store.trouble.cluster && Date.now() - store.clusterAt > store.staleAfter()
    ? `STALE DATA — no cluster state since ${time(store.clusterAt)}`
    : '';
}

/** How many voters agree with this node, or undefined if the backend has no voters. */
function agreeing() {
  const { cluster } = store;
  const hasVoters = cluster?.enabled && !cluster.lease && !cluster.no_vote;
  return hasVoters
    ? (cluster.agreeing ?? 1 + cluster.peers.filter((peer) => peer.status === 'agreed').length)
    : undefined;
}

/** Describes agreement and leader; '' if unknown. */
export function agreement() {
  const { cluster } = store;
  const counted = roleOf(cluster, store.node) ? 'voters' : 'nodes';
  const agree = agreeing() === undefined ? '' : `${agreeing()} of ${cluster?.cluster_size} ${counted} agree`;
  return [agree, cluster?.leader && !cluster.conflict ? `${cluster.leader} is the leader` : '']
    .filter(Boolean)
    .join(', ');
}

/** A sentence about the voters if some of them do not agree, or else ''. */
export const disagreement = () =>
  (agreeing() ?? Infinity) < (store.cluster?.cluster_size ?? 0) ? `${agreement()}.` : '';

/** The crontabs and settings that are not in effect. */
export const ignored = () => store.config?.warnings.filter((warning) => warning.ignored) ?? [];

/** The number of unsilenced steps that cannot run because of an earlier job. */
const blockedSteps = () => foldedJobs().filter(({ job }) => isBlocked(job) && !isSilenced(job)).length;

/** Whether nothing needs attention. */
export function allHealthy() {
  const known = store.problemsKnown && !store.trouble.cluster && !store.notReady;
  const allPaused = pauses().some(({ pause }) => targetText(pause) === '*');
  const jobsAreHealthy = !store.list().some(needsAttention) && blockedSteps() === 0;
  return known && !allPaused && unsilencedTroubles().length === 0 && jobsAreHealthy;
}

/**
 * What is paused on any node: patterns first, then single jobs. match includes the labels of a pause.
 * @returns {{match?: string, job?: string, where?: string, pause: Pause, jobs: number}[]}
 */
export function pauses() {
  /** @type {Map<string, {match?: string, job?: string, where?: string, pause: Pause, jobs: number}>} */
  const found = new Map();
  for (const { job } of store.entries.values()) {
    for (const pause of pausesOf(job)) {
      const subject = pause.match === undefined ? { job: job.name } : { match: targetText(pause) };
      const key = JSON.stringify([subject, pause.everywhere && pause.since]);
      const where = pause.node ? ` on ${listed((job.paused_on ?? []).map(({ node = '' }) => node))}` : '';
      const known = found.get(key) ?? { ...subject, where, pause, jobs: 0 };
      found.set(key, { ...known, jobs: known.jobs + 1 });
    }
  }
  return [...found.values()].sort(
    (a, b) => Number(a.match === undefined) - Number(b.match === undefined) || b.jobs - a.jobs,
  );
}

/** Names the jobs of a pause. @param {{match?: string, job?: string, where?: string, jobs: number}} pause */
export const pausedWords = ({ match, job, where = '', jobs }) =>
  job ? job + where : match === '*' ? `All ${count(jobs, 'job')}` : `${match}: ${count(jobs, 'job')}`;

/** Counts the nodes and the jobs that need attention. The words are '' if there are none. */
export function attention() {
  const names = new Set(nodesToCheck().flatMap(({ name }) => name || []));
  const nodes = names.size;
  // A missing host counts once, however many jobs it has.
  const jobs = foldedJobs().filter((entry) => needsAttention(entry) && !names.has(missingHost(entry.job) ?? '')).length;
  const words = [nodes > 0 && count(nodes, 'node'), jobs > 0 && count(jobs, 'job')].filter(Boolean).join(' and ');
  return { words, total: nodes + jobs };
}

/** The overall status in a few words. */
export function headline() {
  if (!store.loaded) {
    return store.link === 'lost' ? 'The agent is not responding' : 'Loading …';
  }
  if (staleness()) {
    return 'This data is out of date';
  }
  const { words, total } = attention();
  if (total > 0) {
    return `${words} need${total === 1 ? 's' : ''} attention`;
  }
  if (!store.problemsKnown) {
    return store.problemsKnown === undefined ? 'Loading …' : 'The list of problems could not be loaded';
  }
  if (store.problems.some(stopsCluster)) {
    return 'The cluster cannot run Leader jobs';
  }
  if (unsilencedTroubles().length > 0) {
    return store.cluster?.enabled ? 'The cluster needs attention' : 'This agent needs attention';
  }
  const all = pauses().find(({ pause }) => targetText(pause) === '*');
  if (all) {
    return `Everything is paused${all.pause.until ? ` until ${when(all.pause.until, store.now())}` : ''}`;
  }
  const blocked = blockedSteps();
  if (blocked > 0) {
    return `${count(blocked, 'job is', 'jobs are')} blocked`;
  }
  if (store.problems.length > 0 || store.list().some(({ job }) => isSilenced(job))) {
    return 'All is well, except for silenced problems';
  }
  return store.entries.size + store.groups.size === 0 ? 'No jobs are configured' : 'All is well';
}
