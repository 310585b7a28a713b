// The failures of a job that nobody will repair, with the notes that say why.

/** @import {Dismissal, Job, Run} from '../api/types.js' */
import * as api from '../api/client.js';
import { store } from '../state/store.js';
import { noteAndAuthor } from '../actions/silences.js';
import { h, isolated } from '../lib/dom.js';
import { when } from '../lib/format.js';
import { embedded } from '../lib/text-direction.js';

/**
 * Asks for the dismissal that has settled a run, if there is one.
 * @param {Job} job
 * @param {Partial<Run>} run
 */
export async function dismissalOf(job, { firing, node = '', finished_at: end = '' }) {
  if (firing) {
    return (await api.whyAt(job.name, firing, store.everywhere(job) ? node : '')).standings?.[0]?.dismissal;
  }
  // A run without a firing has no standing.
  return (await api.why(job.name)).dismissals?.find(
    ({ manual, up_to: upTo }) => manual && Date.parse(upTo) >= Date.parse(end),
  );
}

/** @param {Dismissal} dismissal @param {number} now */
export function dismissalItem({ first, last = first, manual, host, note, by, at }, now) {
  const firings =
    first && last && first !== last
      ? `the firings from ${when(first, now)} to ${when(last, now)}`
      : first && `the firing of ${when(first, now)}`;
  const what = [firings, manual && 'failed manual runs'].filter(Boolean).join(' and ');
  const title = `Dismissed ${what}${host ? ` on ${host}` : ''}`;
  const origin = ['Recorded', by && `by ${embedded(by)}`, at && `at ${when(at, now)}`].filter(Boolean).join(' ');
  return h(
    'li',
    {},
    h(
      'span',
      {},
      isolated(title, 'name'),
      h('div', { class: 'dim' }, isolated(`${noteAndAuthor({ note })} ${origin}.`)),
    ),
  );
}
