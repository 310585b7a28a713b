// Treats the jobs that many hosts have under one name as a single job. Everything is pure.

/** @import {Entry, Group} from '../state/store.js' */
import { split } from '../api/qualified-names.js';
import { count, listed } from '../lib/format.js';
import { healths, isSilenced, missingHost, problemsOf } from './job-health.js';

/**
 * The entry of a single job, or the entry that represents a group. The members are the group's jobs that were folded.
 * @typedef {Entry & {group?: Group, members?: Entry[]}} Folded
 */

const severities = Object.keys(healths);

/** Whether the agent has anything to say about a job. @param {Entry} entry */
const isNotable = ({ job }) => job.health?.conditions !== undefined;

/** The lowest rank needs attention first. @param {Entry} entry */
function rank(entry) {
  const { job, health } = entry;
  const needsAttention = problemsOf(job).length > 0 && !isSilenced(job);
  const tier = [needsAttention && !missingHost(job), needsAttention, isNotable(entry), true].indexOf(true);
  return tier * severities.length + severities.indexOf(health);
}

/** Names the state of a job. @param {Entry} entry */
const stateOf = ({ job, health }) => (missingHost(job) ? 'Stopped' : healths[health]);

/** The jobs of a group that have the state of its entry. @param {Folded} entry */
const alikeMembers = (entry) =>
  (entry.members ?? []).filter((member) => isNotable(member) && stateOf(member) === stateOf(entry));

/**
 * Replaces the jobs of each group with one entry: the job that needs attention first, or else the group's sample.
 * @param {Entry[]} entries
 * @param {Map<string, Group>} groups by name
 * @param {(sample: Entry) => boolean} [selects] whether to add a group of which entries has no job
 * @returns {Folded[]}
 */
export function foldGroups(entries, groups, selects = () => true) {
  /** @type {Map<string, Entry[]>} */
  const byGroup = new Map([...groups.keys()].map((name) => [name, []]));
  /** @type {Folded[]} */
  const folded = [];
  for (const entry of entries) {
    const members = entry.job.host ? byGroup.get(split(entry.job.name).name) : undefined;
    (members ?? folded).push(entry);
  }
  for (const [name, group] of groups) {
    const members = (byGroup.get(name) ?? []).sort((a, b) => rank(a) - rank(b));
    if (members.length > 0 || selects(group.sample)) {
      const first = members.find(isNotable) ?? group.sample;
      folded.push({ ...first, order: group.sample.order, group, members });
    }
  }
  return folded;
}

/**
 * Says on how many hosts a group has the state of its entry.
 * @param {Folded} entry
 * @param {Group} group
 */
export function groupSentence(entry, group) {
  const { members = [], job } = entry;
  const state = stateOf(entry);
  const hosts = count(group.hosts.length, 'host');
  const alike = alikeMembers(entry);
  const errors = hostsByError(entry).length;
  const others = members.filter((member) => stateOf(member) !== state && problemsOf(member.job).length > 0).length;
  const names = listed(alike.map((member) => member.job.host ?? ''));
  return [
    isSilenced(job) && 'Silenced.',
    alike.length > 0 ? `${state} on ${alike.length} of ${hosts}: ${names}.` : `On ${hosts}.`,
    errors > 1 && `${errors} different errors.`,
    others > 0 && `${count(others, 'more host has', 'more hosts have')} other problems.`,
    alike.length === 0 && group.running > 0 && `Running on ${group.running}.`,
  ]
    .filter(Boolean)
    .join(' ');
}

/**
 * Divides the hosts that have the state of a group's entry by their error, the most common error first.
 * @param {Folded} entry
 * @returns {Entry[][]}
 */
export function hostsByError(entry) {
  /** @type {Map<string|undefined, Entry[]>} */
  const byError = new Map();
  for (const member of alikeMembers(entry)) {
    const error = problemsOf(member.job)[0]?.group;
    const same = byError.get(error) ?? [];
    same.push(member);
    byError.set(error, same);
  }
  return [...byError.values()].sort((a, b) => b.length - a.length);
}

// If every host has its own error, this many get a row while the group is closed.
const listedErrors = 4;

/** One host for each error except the most common one. @param {Folded} entry */
export const hostsWithOtherErrors = (entry) =>
  hostsByError(entry)
    .slice(1, 1 + listedErrors)
    .map(([first]) => first);
