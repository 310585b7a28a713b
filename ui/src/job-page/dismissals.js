// The failures of a job that nobody will repair, with the notes that say why.

/** @import {Dismissal, Run, Why} from '../api/types.js' */
import { noteAndAuthor } from '../actions/silences.js';
import { h, isolated } from '../lib/dom.js';
import { between, when } from '../lib/format.js';
import { embedded } from '../lib/text-direction.js';

/**
 * The dismissal of a run without a firing. Such a run has no standing that would name it.
 * @param {Why} why
 * @param {Partial<Run>} run
 */
export const manualDismissal = ({ dismissals }, { outcome, finished_at: end = '' }) =>
  outcome === 'success'
    ? undefined
    : dismissals?.find(({ manual, up_to: upTo }) => manual && Date.parse(upTo) >= Date.parse(end));

/** @param {Dismissal} dismissal @param {number} now */
export function dismissalItem({ first, last = first, manual, host, note, by, at }, now) {
  const firings =
    first && last && first !== last
      ? `the firings from ${between(first, last, now)}`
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
