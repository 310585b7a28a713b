// What one node knows of the members of its cluster and of the links between them.
// Everything is pure.

/** @import {Cluster, Peer, PeerStatus} from '../api/types.js' */
import { embedded } from '../lib/text-direction.js';
import { listed, when } from '../lib/format.js';

/**
 * @typedef {object} Member
 * @property {string} key unique within the graph
 * @property {string} name for display
 * @property {string} host '' for this node
 * @property {PeerStatus} status
 * @property {boolean} leader
 * @property {boolean} stopping
 * @property {string} instance
 * @property {Peer|null} peer null for this node
 */

/**
 * both: each agrees with the other; one: only from is known to agree; none: neither is; unknown:
 * neither has reported.
 * @typedef {{from: Member, to: Member, kind: 'both'|'one'|'none'|'unknown'}} Link
 */

/** How a status looks and what it means. @type {Record<PeerStatus, {kind: string, glyph: string, words: string}>} */
export const statuses = {
  self: { kind: 'is-running', glyph: '◉', words: 'serves this page' },
  agreed: { kind: 'is-ok', glyph: '●', words: 'is connected and has the same jobs' },
  syncing: { kind: 'is-warning', glyph: '◐', words: 'has different jobs' },
  drifted: { kind: 'is-failed', glyph: '◧', words: 'has had different jobs for several checks' },
  untrusted: { kind: 'is-failed', glyph: '✗', words: 'fails the certificate check' },
  conflict: { kind: 'is-failed', glyph: '⚠', words: 'has the same name as another node' },
  unreachable: { kind: 'is-failed', glyph: '○', words: 'is not responding' },
  unknown: { kind: 'is-disabled', glyph: '◌', words: 'has not been contacted yet' },
};

/** @param {PeerStatus} status */
const fresh = (status) => status === 'agreed' || status === 'syncing' || status === 'drifted' || status === 'conflict';

/**
 * Whether a peer is waiting for its runs to end. A node also announces that it is stopping while it has no vote, and
 * its last announcement remains after it has stopped.
 * @param {Peer} peer
 * @param {Cluster} cluster
 */
export const isStopping = ({ stopping, status, node_name: name }, cluster) =>
  stopping === true &&
  status !== 'unreachable' &&
  !standbys(cluster, 0).some((one) => one.name === name && one.label === 'no vote');

/**
 * This node first, then its peers; addresses that lead back to it are left out.
 * @param {Cluster} cluster
 * @returns {Member[]}
 */
export function members(cluster) {
  // There is no leader during a conflict.
  const leader = cluster.conflict ? null : cluster.leader;
  const leads = cluster.is_leader === true && !cluster.conflict;
  /** @type {Member[]} */
  const list = [
    {
      key: 'self',
      name: cluster.node_name ?? '',
      host: '',
      status: 'self',
      leader: leads,
      stopping: cluster.stopping ?? false,
      instance: cluster.instance_id ?? '',
      peer: null,
    },
  ];
  for (const peer of cluster.peers) {
    if (peer.status !== 'self') {
      const name = peer.node_name ?? peer.host;
      list.push({
        key: peer.host,
        name,
        host: peer.host,
        status: peer.status,
        stopping: isStopping(peer, cluster),
        instance: peer.instance_id ?? '',
        peer,
        leader: peer.node_name !== null && peer.node_name === leader && !leads,
      });
    }
  }
  return list;
}

/**
 * Whether a agrees with b; undefined if that is not known.
 * @param {Member} a
 * @param {Member} b
 * @returns {boolean|undefined}
 */
function agrees(a, b) {
  if (!a.peer) {
    return b.status === 'unknown' ? undefined : b.status === 'agreed';
  }
  if (!fresh(a.status) || !a.peer.members) {
    return undefined;
  }
  const reported = a.peer.members.find((m) =>
    m.instance_id && b.instance ? m.instance_id === b.instance : m.node_name === b.name,
  );
  return reported?.agreed ?? false;
}

/**
 * The links between all members.
 * @param {Member[]} list
 * @returns {Link[]}
 */
export function links(list) {
  /** @type {Link[]} */
  const found = [];
  list.forEach((a, i) => {
    for (const b of list.slice(i + 1)) {
      const [there, back] = [agrees(a, b), agrees(b, a)];
      if (there && back) {
        found.push({ from: a, to: b, kind: 'both' });
      } else if (there && back === undefined && !a.peer && b.peer && !b.peer.members) {
        // A peer that reports no members is assumed to agree in return.
        found.push({ from: a, to: b, kind: 'both' });
      } else if (there || back) {
        found.push(there ? { from: a, to: b, kind: 'one' } : { from: b, to: a, kind: 'one' });
      } else {
        found.push({ from: a, to: b, kind: there === undefined && back === undefined ? 'unknown' : 'none' });
      }
    }
  });
  return found;
}

/**
 * The nodes that take no new Leader jobs by design: those that are drained, or wait for a vote.
 * @param {Cluster|null} cluster
 * @param {number} now
 * @returns {{name: string, label: string, words: string}[]}
 */
export function standbys(cluster, now) {
  return [
    ...(cluster?.drained ?? []).map(({ node, since, by, done, running }) => ({
      name: node,
      label: done ? 'drained' : 'draining',
      words: `${node} has been ${done ? 'drained' : 'draining'} since ${when(since, now)}${by ? ` (${embedded(by)})` : ''}${running ? `, and is waiting for ${listed(running)}` : ''}.`,
    })),
    ...(cluster?.roster ?? [])
      .filter((member) => !member.vote && member.role !== 'worker')
      .map(({ name, note = '' }) => ({
        name,
        label: 'no vote',
        words: `${name} ${note.includes('vote') ? note : `has no vote${note && `, and ${note}`}`}.`,
      })),
  ];
}

/**
 * The role of a member, voter or worker; '' in a cluster without workers.
 * @param {Cluster|null} cluster
 * @param {string|null|undefined} name
 */
export function roleOf(cluster, name) {
  const roster = cluster?.roster ?? [];
  return roster.some((member) => member.role === 'worker')
    ? (roster.find((member) => member.name === name)?.role ?? '')
    : '';
}

/**
 * Describes the role of this node.
 * @param {Cluster} cluster
 */
export function role(cluster) {
  if (cluster.conflict) {
    return 'standing down (conflict)';
  }
  if (cluster.distribution === 'spread') {
    return cluster.quorate ? 'spread (per-job owner)' : 'spread (no quorum)';
  }
  if (cluster.is_leader) {
    return 'leader';
  }
  if (cluster.leader) {
    return `follower (leader: ${cluster.leader})`;
  }
  if (cluster.quorate) {
    return 'follower';
  }
  return cluster.backend === 'gossip' ? 'no quorum' : 'no quorum (store unreachable)';
}

/**
 * The days until a certificate expires, and the CSS class for that.
 * @param {string} end
 * @param {number} now
 * @param {string} [renewAt] from when the agent warns of it
 * @returns {{days: number, kind: string}}
 */
export function remaining(end, now, renewAt = end) {
  const days = (Date.parse(end) - now) / 86_400_000;
  if (now < Date.parse(renewAt)) {
    return { days, kind: '' };
  }
  return { days, kind: days < 3 ? 'is-failed' : 'is-warning' };
}

/**
 * Whether a node is known not to be a member any more. A lease backend has no list of members, and a
 * confined worker has only a part of it.
 * @param {Cluster|null} cluster
 * @param {string} name
 */
export function isRemoved(cluster, name) {
  if (!cluster?.enabled || cluster.lease || cluster.confined || name === cluster.node_name) {
    return false;
  }
  if (cluster.roster) {
    return !cluster.roster.some((member) => member.name === name);
  }
  // A peer that has never answered may have any name.
  return cluster.peers.every((peer) => peer.status === 'self' || (peer.node_name && peer.node_name !== name));
}
