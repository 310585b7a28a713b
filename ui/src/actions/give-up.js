// The dialog that gives up the runs of a job on nodes that are not responding.

import { ask } from './question.js';
import * as api from '../api/client.js';
import { paragraph } from '../chains/round-dialogs.js';
import { problemsOf } from '../health/job-health.js';
import { h, isolated } from '../lib/dom.js';
import { listed } from '../lib/format.js';

/** The nodes that have stopped responding during a run of a job. @param {string} name */
async function silentNodes(name) {
  const interrupted = problemsOf(await api.job(name)).filter(({ code }) => code === 'interrupted');
  return [...new Set(interrupted.map(({ node = '' }) => node))];
}

/** Asks the user to confirm that the hosts are down, because only a person can know that. @param {{job: string}} offer */
export function askGiveUp({ job }) {
  const question = {
    job,
    title: `Give up the run of ${job}?`,
    testid: 'give-up-dialog',
    submit: 'Give up the run',
    failed: 'Not given up',
  };
  return ask(question, async () => {
    const nodes = await silentNodes(job);
    if (nodes.length === 0) {
      return { content: [paragraph('The job no longer has a run on a node that is not responding.')] };
    }
    const hosts = `${listed(nodes)} ${nodes.length > 1 ? 'are' : 'is'}`;
    return {
      content: [
        paragraph(
          `${hosts} not responding. This records the run there as lost, so that it no longer blocks other work.`,
        ),
        paragraph(
          'This does not stop the old process, which may still be running. If it is, the next run can overlap it.',
          'remark',
        ),
        h(
          'label',
          { class: 'check' },
          h('input', { type: 'checkbox', required: true }),
          isolated(`I have checked that ${hosts} down`),
        ),
      ],
      send: async () => {
        const isUnchanged = String(await silentNodes(job)) === String(nodes);
        const givenUp = isUnchanged ? await api.giveUp(job) : [];
        if (givenUp.length === 0) {
          throw new api.APIError(409, 'the run has changed', [], 'changed');
        }
        return `gave up the run on ${listed(givenUp)}`;
      },
    };
  });
}
