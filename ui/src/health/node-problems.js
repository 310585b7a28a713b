// Describes the problems that the agent reports for the nodes and the cluster. Everything is pure.

/** @import {Cluster, Job, OpenProblem, Peer} from '../api/types.js' */
import { listed } from '../lib/format.js';
import { standbys, statuses } from '../cluster/members.js';

/** @typedef {{name: string, text: string, detail: string, warning: boolean}} TroubledNode */

// On the node that serves the page, these problems have banners.
const bannerCodes = ['reload-failed', 'not-in-effect', 'undelivered'];

/**
 * The peers with a problem, those that do not answer first.
 * @param {Cluster|null} cluster
 * @returns {Peer[]}
 */
export function unhealthyPeers(cluster) {
  return (cluster?.enabled ? cluster.peers : [])
    .filter((peer) => !peer.away && !peer.indirect && !['self', 'agreed', 'unknown'].includes(peer.status))
    .sort((a, b) => Number(b.status === 'unreachable') - Number(a.status === 'unreachable'));
}

/** Whether a problem keeps all Leader jobs from running. @param {{code: string}} problem */
export const stopsCluster = ({ code }) => code === 'no-quorum' || code === 'conflict';

/**
 * @param {OpenProblem} problem
 * @param {Cluster|null} cluster
 */
export function hasBanner({ code, node }, cluster) {
  if (code === 'member') {
    return standbys(cluster, 0).some(({ name, label }) => name === node && label === 'no vote');
  }
  if (stopsCluster({ code })) {
    return cluster?.conflict || !cluster?.quorate;
  }
  const here = !cluster?.enabled || node === cluster.node_name;
  return here && bannerCodes.includes(code);
}

/** Whether a problem stops no job, so that "yacron2 status" only notes it. @param {{code: string}} problem */
export const isWarning = ({ code }) =>
  ['fails-on-host', 'unstable-network', 'dates-end', 'token-expires'].includes(code);

/** @param {string[]} [jobs] */
export const heldUp = (jobs) => (jobs?.length ? ` This blocks ${listed(jobs)}.` : '');

/**
 * Says which jobs the problems of some nodes affect. A job that still runs on other nodes is not blocked.
 * @param {OpenProblem[]} problems
 * @param {Job[]} all
 */
export function effectOf(problems, all) {
  const jobs = [...new Set(problems.flatMap((problem) => problem.jobs ?? []))];
  const nodes = problems.filter(isMissing).map(({ node }) => node);
  const continuing = all.filter((job) => job.clusterPolicy === 'EveryNode' && !job.host && job.health?.runs_on);
  const partly = jobs.filter((name) => nodes.length > 0 && continuing.some((job) => job.name === name));
  const waiting = all.filter((job) => job.waits_for?.some((node) => nodes.includes(node))).map(({ name }) => name);
  const blocked = [...new Set([...waiting, ...jobs.filter((name) => !partly.includes(name))])];
  return heldUp(blocked) + (partly.length > 0 ? ` Only the other nodes run ${listed(partly)}.` : '');
}

/**
 * One entry for each node with a problem that has no banner, with unreachable nodes first. The entry for the
 * cluster as a whole has the name ''.
 * @param {Cluster|null} cluster
 * @param {OpenProblem[]} problems
 * @param {() => Job[]} [allJobs]
 * @returns {TroubledNode[]}
 */
export function troubledNodes(cluster, problems, allJobs = () => []) {
  /** @type {Map<string, TroubledNode>} */
  const nodes = new Map();
  const missing = problems.filter(isMissing);
  const faults = problems.filter((problem) => !isWarning(problem));
  for (const problem of [...missing, ...faults, ...problems]) {
    const { node: name = '', cause } = problem;
    if (nodes.has(name) || hasBanner(problem, cluster)) {
      continue;
    }
    const peer = unhealthyPeers(cluster).find(({ node_name: known, host }) => (known ?? host) === name);
    const [state, detail] = isMissing(problem)
      ? [statuses[peer?.status ?? 'unreachable'].words, peer?.last_error ?? '']
      : ['has a problem', cause];
    const warning = isWarning(problem);
    const text = `The ${name ? 'node' : 'cluster'} ${state}.${warning ? '' : effectOf([problem], allJobs())}`;
    nodes.set(name, { name, text, detail, warning });
  }
  return [...nodes.values()];
}

/** Whether a problem is that a node does not respond. @param {OpenProblem} problem */
export const isMissing = ({ code }) => code === 'member-missing';

/**
 * The names of the hosts whose newest records cannot reach this node.
 * @param {Cluster|null} cluster
 * @param {OpenProblem[]} problems
 */
export function silentHosts(cluster, problems) {
  const unreachable = unhealthyPeers(cluster).filter(({ status }) => status === 'unreachable');
  const names = [
    ...problems.filter(isMissing).flatMap(({ node }) => node ?? []),
    ...unreachable.flatMap((peer) => peer.node_name ?? []),
  ];
  return [...new Set(names)].sort();
}
