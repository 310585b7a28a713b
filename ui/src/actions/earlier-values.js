// Finds the values that a repeat of a run starts with.

/** @import {Job, Values} from '../api/types.js' */
import * as api from '../api/client.js';
import { problemsOf } from '../health/job-health.js';

/** In Values.unknown, this name stands for all parameters without a value. */
export const allNames = '*';

/** The ID of the run that caused a job's problem, if any. @param {Job} job */
export const failedRun = (job) => problemsOf(job).find((problem) => problem.run_id)?.run_id;

/** Whether a user has set parameters for a run. @param {Values} [values] */
export const wereSet = (values) => values?.set !== undefined || values?.unknown !== undefined;

/**
 * The values that a run was started with. They are all unknown if its record does not show them.
 * @param {string} job
 * @param {string} id
 * @returns {Promise<Values>}
 */
export async function valuesOfRun(job, id) {
  const record = await api.record(job, id).catch(() => null);
  const isKnown = record?.run || (record?.running && record.running.trigger !== 'manual');
  return isKnown ? (record.run?.values ?? {}) : { unknown: [allNames] };
}
