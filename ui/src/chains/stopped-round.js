// Finds the round of a chain that has stopped at a step.

/** @import {Job} from '../api/types.js' */
import * as api from '../api/client.js';
import { stopped } from './chains.js';
import { store } from '../state/store.js';

/** Whether a job is part of a chain. @param {Job} job */
export const chained = ({ name, after }) =>
  after !== undefined || store.list().some(({ job }) => job.after?.includes(name));

/** The round of a job's newest run if it has stopped at that job, or else null. @param {Job} job */
export async function stoppedRound(job) {
  // The alert bar reports connection errors.
  const round =
    job.command && chained(job) ? await api.chain(job.name, job.last_run?.firing ?? '').catch(() => null) : null;
  return round?.steps.some((step) => step.name === job.name && stopped(step)) ? round : null;
}
