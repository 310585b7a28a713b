// What is wrong with each node, from the state of the peers and from the agent's list of problems.
// Everything is pure.

/** @import {Cluster, OpenProblem, Peer} from './types.js' */
import { listed } from './format.js';
import { standbys, statuses } from './members.js';

/** @typedef {{key: string, name: string, text: string, detail: string}} TroubledNode */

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

/**
 * @param {OpenProblem} problem
 * @param {Cluster|null} cluster
 */
export function hasBanner({ code, node }, cluster) {
  if (code === 'member') {
    return standbys(cluster, 0).some(({ name, label }) => name === node && label === 'no vote');
  }
  const here = !cluster?.enabled || node === cluster.node_name;
  return here && bannerCodes.includes(code);
}

/** @param {string[]} [jobs] */
export const heldUp = (jobs) => (jobs ? ` It holds up ${listed(jobs)}.` : '');

/**
 * One entry for each node with a problem that has no banner.
 * @param {Cluster|null} cluster
 * @param {OpenProblem[]} problems
 * @returns {TroubledNode[]}
 */
export function troubledNodes(cluster, problems) {
  const nodes = unhealthyPeers(cluster).map((peer) => {
    const name = peer.node_name ?? peer.host;
    const jobs = problems.find(({ node, code }) => node === name && code === 'member-missing')?.jobs;
    const text = `The node ${statuses[peer.status].words}.${heldUp(jobs)}`;
    return { key: peer.host, name, text, detail: peer.last_error ?? '' };
  });
  for (const problem of problems) {
    const { node: name, code, cause, jobs } = problem;
    if (!name || hasBanner(problem, cluster) || nodes.some((node) => node.name === name)) {
      continue;
    }
    const missing = code === 'member-missing';
    const text = `The node ${missing ? statuses.unreachable.words : 'has a problem'}.${heldUp(jobs)}`;
    nodes.push({ key: name, name, text, detail: missing ? '' : cause });
  }
  return nodes;
}
