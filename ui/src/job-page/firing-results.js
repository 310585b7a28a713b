// What the agent says about one firing of a job, for the views and dialogs that show a single firing.

/** @import {Health} from '../health/job-health.js' */
/** @import {FiringResult, Job} from '../api/types.js' */
import * as api from '../api/client.js';
import { store } from '../state/store.js';

/**
 * @param {Job} job
 * @param {string} firing
 * @param {string} [node] counts only if each host has its own firings
 * @returns {Promise<FiringResult|undefined>}
 */
export async function resultOf(job, firing, node = '') {
  const query = new URLSearchParams({ from: firing, to: firing, ...(store.everywhere(job) && { node }) });
  return (await api.firingResults(job.name, query)).results.findLast(({ last }) => last);
}

/** @type {Record<string, [Health, string]>} */
const standings = {
  done: ['ok', 'Done'],
  pending: ['waiting', 'Pending'],
  undone: ['failed', 'Undone'],
  unknown: ['lost', 'Unknown'],
  'not-needed': ['disabled', 'Not needed'],
};

/** The icon and the name of a standing, or undefined without one. @param {Partial<FiringResult>} result @returns {[Health, string]|undefined} */
export function standingOf({ standing, dismissal, code, result, problem }) {
  if (dismissal) {
    return ['disabled', 'Dismissed'];
  }
  // A person has intended these, so the page does not count them among the undone firings.
  if (standing === 'undone' && !problem && (code === 'paused' || result === 'cancelled')) {
    return code === 'paused' ? ['paused', 'Undone, paused'] : ['cancelled', 'Undone, cancelled'];
  }
  return standings[standing ?? ''];
}
