// Summarises the state of all jobs and nodes.

/** @import {Entry} from './store.js' */
/** @import {Pause} from './types.js' */
import { count, time, when } from './format.js';
import { anyPause } from './health.js';
import { pausedOn } from './job-words.js';
import { roleOf } from './members.js';
import { hasBanner, troubledNodes } from './node-problems.js';
import { store } from './store.js';

/** Whether a job needs attention. @param {Entry} entry */
export const needsAttention = ({ health, failing }) =>
  failing || ['failed', 'missed', 'late', 'lost', 'approval'].includes(health);

/** The nodes that need attention. */
export const nodesToCheck = () => troubledNodes(store.cluster, store.problems);

const clusterInTrouble = () => store.problems.some((problem) => !hasBanner(problem, store.cluster));

/** Why the data is out of date, or ''. */
export function staleness() {
  if (!store.loaded) {
    return 'NO SIGNAL';
  }
  const since = `since ${time(store.goodAt)}`;
  if (store.signedOut) {
    return `SIGNED OUT — no updates ${since}`;
  }
  if (store.link === 'paused') {
    return `PAUSED — no updates ${since}`;
  }
  if (store.stale || store.link === 'lost' || store.link === 'locked') {
    return `STALE DATA — no answer ${since}`;
  }
  return store.trouble.cluster && Date.now() - store.clusterAt > store.staleAfter()
    ? `STALE DATA — no cluster state since ${time(store.clusterAt)}`
    : '';
}

/** Describes agreement and leader; '' if unknown. */
export function agreement() {
  const { cluster } = store;
  const counted = roleOf(cluster, store.node) ? 'voters' : 'nodes';
  const agree =
    cluster?.enabled && !cluster.lease && !cluster.no_vote
      ? `${cluster.agreeing ?? 1 + cluster.peers.filter((peer) => peer.status === 'agreed').length} of ${cluster.cluster_size} ${counted} agree`
      : '';
  return [agree, cluster?.leader && !cluster.conflict ? `${cluster.leader} leads` : ''].filter(Boolean).join(', ');
}

/** Whether the cluster can assign jobs to nodes. */
export function canAssignJobs() {
  const { cluster } = store;
  return !cluster?.enabled ? !cluster?.error : !cluster.elect_leader || (cluster.quorate === true && !cluster.conflict);
}

/** The crontabs and settings that are not in effect. */
export const ignored = () => store.config?.warnings.filter((warning) => warning.ignored) ?? [];

const agentInTrouble = () =>
  store.config?.state === 'failed' || ignored().length > 0 || store.machine?.undelivered !== undefined;

/** Whether nothing needs attention. */
export function allHealthy() {
  const jobsWell = !pauses().some((pause) => pause.match === '*') && !store.list().some(needsAttention);
  const clusterWell = canAssignJobs() && !store.trouble.cluster && !clusterInTrouble() && nodesToCheck().length === 0;
  return jobsWell && clusterWell && !agentInTrouble() && !store.notReady;
}

/**
 * What is paused on any node: patterns first, then single jobs.
 * @returns {{match?: string, job?: string, where?: string, pause: Pause, jobs: number}[]}
 */
export function pauses() {
  /** @type {Map<string, {match?: string, job?: string, where?: string, pause: Pause, jobs: number}>} */
  const found = new Map();
  for (const { job } of store.entries.values()) {
    const pause = anyPause(job);
    if (pause) {
      const key = pause.match === undefined ? `job ${job.name}` : `match ${pause.match}`;
      const known = found.get(key);
      if (known) {
        known.jobs++;
      } else {
        found.set(
          key,
          pause.match === undefined
            ? { job: job.name, where: pausedOn(job), pause, jobs: 1 }
            : { match: pause.match, pause, jobs: 1 },
        );
      }
    }
  }
  return [...found.values()].sort(
    (a, b) => Number(a.match === undefined) - Number(b.match === undefined) || b.jobs - a.jobs,
  );
}

/** Names the jobs of a pause. @param {{match?: string, job?: string, where?: string, jobs: number}} pause */
export const pausedWords = ({ match, job, where = '', jobs }) =>
  job ? job + where : match === '*' ? `All ${count(jobs, 'job')}` : `${match}: ${count(jobs, 'job')}`;

/**
 * The overall status in a few words.
 * @param {number} jobs number of jobs with new problems
 * @param {number} seen number of jobs with acknowledged problems
 */
export function headline(jobs, seen) {
  if (!store.loaded) {
    return store.link === 'lost' ? 'The agent does not answer' : 'Loading …';
  }
  if (staleness()) {
    return 'This data is out of date';
  }
  const nodes = nodesToCheck().length;
  if (jobs + nodes > 0) {
    return `${[nodes > 0 && count(nodes, 'node'), jobs > 0 && count(jobs, 'job')].filter(Boolean).join(' and ')} need${jobs + nodes === 1 ? 's' : ''} a look`;
  }
  if (store.cluster?.no_vote) {
    return 'This node has no vote';
  }
  if (!canAssignJobs()) {
    return 'The cluster cannot decide who runs the jobs';
  }
  if (agentInTrouble()) {
    return 'This agent needs a look';
  }
  if (clusterInTrouble()) {
    return 'The cluster needs a look: see Nodes';
  }
  const all = pauses().find((pause) => pause.match === '*');
  if (all) {
    return `Everything is paused${all.pause.until ? ` until ${when(all.pause.until, store.now())}` : ''}`;
  }
  return seen > 0 ? 'Nothing new needs a look' : store.entries.size === 0 ? 'No jobs are configured' : 'All is well';
}
