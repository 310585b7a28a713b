// Finds the round of a chain that has stopped at a step.

/** @import {Job} from '../api/types.js' */
import * as api from '../api/client.js';
import { stopped } from './chains.js';
import { store } from '../state/store.js';

/** Whether a job is part of a chain. @param {Job} job */
export const chained = ({ name, after }) =>
  after !== undefined || store.list().some(({ job }) => job.after?.includes(name));

/**
 * The round that has stopped at a job, or null.
 * @param {Job} job
 * @param {string} [firing] Identifies the round. The default is the firing of the job's newest run. An empty string
 *   selects the chain's newest round.
 */
export async function stoppedRound(job, firing = job.last_run?.firing ?? '') {
  // The alert bar reports connection errors.
  const round = job.command && chained(job) ? await api.chain(job.name, firing).catch(() => null) : null;
  return round?.steps.some((step) => step.name === job.name && stopped(step)) ? round : null;
}
