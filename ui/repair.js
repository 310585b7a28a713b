// Repairs the round of a chain that has stopped at a step.

/** @import {Chain, Job} from './types.js' */
import * as actions from './actions.js';
import * as api from './api.js';
import { downstream, stopped } from './chains.js';
import { open } from './dialog.js';
import { h, isolated } from './dom.js';
import { listed, when } from './format.js';
import { store } from './store.js';

/** Whether a job is part of a chain. @param {Job} job */
export const chained = ({ name, after }) =>
  after !== undefined || store.list().some(({ job }) => job.after?.includes(name));

/**
 * The round that has stopped at a job, or null.
 * @param {Job} job
 * @param {string} [firing] of the round; by default that of the job's newest run, or the newest round
 */
export async function stoppedRound(job, firing = job.last_run?.firing ?? '') {
  // The alert bar reports connection errors.
  const round = job.command && chained(job) ? await api.chain(job.name, firing).catch(() => null) : null;
  return round?.steps.some((step) => step.name === job.name && stopped(step)) ? round : null;
}

/** Asks before a step and those after it run again. @param {Chain} round @param {string} name of the step */
export function askRetry({ firing = '', steps }, name) {
  const following = downstream(steps, name).map((step) => step.name);
  open(
    `Retry from ${name}?`,
    'retry-dialog',
    [
      h(
        'p',
        {},
        isolated(
          `Runs ${name} again in the round of ${when(firing, store.now(), true)}${following.length > 0 ? `, then ${listed(following)}` : ''}. Other steps keep their results.`,
        ),
      ),
      steps.some((step) => step.name === name && step.state === 'unknown') &&
        h('p', { class: 'remark' }, 'The node of this step is not responding, so the step may still be running there.'),
    ],
    'Retry',
    () => {
      void actions.retryStep(name, firing);
      return true;
    },
  );
}
