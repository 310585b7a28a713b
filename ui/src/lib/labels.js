// The labels of jobs as the choices of a filter, in the form KEY=VALUE. Everything is pure.

import { labelPairs } from './name-patterns.js';

/** @typedef {{labels?: Record<string, string>}} Labelled */

/** The distinct labels of some jobs, sorted. @param {Labelled[]} jobs */
export const distinctLabels = (jobs) => [...new Set(jobs.flatMap(labelPairs))].sort();

/** Whether a job passes the filter for a label. @param {Labelled} job @param {string} label '' lets all jobs pass */
export const hasLabel = (job, label) => label === '' || labelPairs(job).includes(label);
