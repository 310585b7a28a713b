// Several hosts can each have their own job under one name. The dashboard tells them apart by calling
// the job of another host "NAME @ HOST". Only client.js translates between that and the agent's names.
// This module also knows the former names of renamed jobs.

/** @import {GroupedJobs, Job} from './types.js' */

// The spaces are no-break spaces, so that ordinary names do not contain this.
const separator = '\u00a0@\u00a0';

/** The qualified names in the newest list of jobs. @type {Set<string>} */
let known = new Set();

/** The present names of renamed jobs, by their former names. @type {Map<string, string>} */
let successors = new Map();

/** The dashboard's name for the job of another host. @param {string} name @param {string} [host] */
export const qualify = (name, host = '') => name + separator + host;

/** Gives the job of another host its qualified name. @param {Job} job @returns {Job} */
export function qualified(job) {
  const onHost = (/** @type {string} */ name) => qualify(name, job.host);
  return job.remote
    ? { ...job, name: onHost(job.name), after: job.after?.map(onHost), former_names: job.former_names?.map(onHost) }
    : job;
}

/** Qualifies all jobs, and remembers their names for nameOn. @param {GroupedJobs} all @returns {GroupedJobs} */
export function allQualified({ jobs, groups }) {
  known = new Set(groups.flatMap(({ name, hosts }) => hosts.map((host) => qualify(name, host))));
  for (const { name, host, remote } of jobs) {
    if (remote) {
      known.add(qualify(name, host));
    } else {
      known.delete(qualify(name, host));
    }
  }
  const listed = jobs.map(qualified);
  successors = new Map(listed.flatMap(({ name, former_names: former = [] }) => former.map((old) => [old, name])));
  return {
    jobs: listed,
    groups: groups.map((group) => ({ ...group, sample: qualified(group.sample) })),
  };
}

/** Whether another host has a job, even if the list of jobs has it only as part of a group. @param {string} long */
export const isKnown = (long) => known.has(long);

/** The name that a job has now. @param {string} long any name that it has had */
export const presentName = (long) => successors.get(long) ?? long;

/** The dashboard's present name for a job that ran on a node. @param {string} name @param {string} [node] */
export function nameOn(name, node = '') {
  const long = presentName(qualify(name, node));
  return known.has(long) ? long : presentName(name);
}

/** Splits a name of the dashboard. The host is '' unless it is qualified. @param {string} long */
export function split(long) {
  const at = long.lastIndexOf(separator);
  return at < 0 ? { name: long, host: '' } : { name: long.slice(0, at), host: long.slice(at + separator.length) };
}
