// Several hosts can each have their own job under one name. The dashboard tells them apart by calling
// the job of another host "NAME @ HOST". Only client.js translates between that and the agent's names.

/** @import {Job} from './types.js' */

// The spaces are no-break spaces, so that ordinary names do not contain this.
const separator = '\u00a0@\u00a0';

/** The qualified names in the newest list of jobs. @type {Set<string>} */
let known = new Set();

/** Gives the job of another host its qualified name. @param {Job} job @returns {Job} */
export function qualified(job) {
  const qualify = (/** @type {string} */ name) => name + separator + job.host;
  return job.remote ? { ...job, name: qualify(job.name), after: job.after?.map(qualify) } : job;
}

/** Qualifies a list of all jobs, and remembers it for nameOn. @param {Job[]} jobs */
export function allQualified(jobs) {
  const list = jobs.map(qualified);
  known = new Set(list.filter((job) => job.remote).map((job) => job.name));
  return list;
}

/** The dashboard's name for a job that ran on a node. @param {string} name @param {string} [node] */
export function nameOn(name, node = '') {
  const long = name + separator + node;
  return known.has(long) ? long : name;
}

/** Splits a name of the dashboard. The host is '' unless it is qualified. @param {string} long */
export function split(long) {
  const at = long.lastIndexOf(separator);
  return at < 0 ? { name: long, host: '' } : { name: long.slice(0, at), host: long.slice(at + separator.length) };
}
