// The pauses and silences that begin later.

/** @import {PlannedPeriod} from '../api/types.js' */
import { withdraw } from './actions.js';
import { noteAndAuthor } from './silences.js';
import { mark, silenceMark } from '../health/status-icons.js';
import { actionButton, h, isolated, redraw } from '../lib/dom.js';
import { when } from '../lib/format.js';
import { confirmed } from '../widgets/dialog.js';
import { store } from '../state/store.js';
import { targetText } from '../lib/name-patterns.js';

/** Names what a period covers. @param {PlannedPeriod} period */
function subject({ job, node, ...target }) {
  const jobs = targetText(target) === '*' ? 'All jobs' : (job ?? targetText(target));
  return jobs ? jobs + (node ? ` on ${node}` : '') : `Node ${node}`;
}

/** The periods that have not begun. */
export const periodsAhead = () => store.planned.filter(({ begun }) => !begun);

/** @param {HTMLElement} element */
export function drawPlanned(element) {
  const ahead = periodsAhead();
  redraw(element, ahead, () =>
    ahead.length > 0 ? [h('h2', {}, 'Planned'), h('ul', { class: 'paused' }, ...ahead.map(item))] : [],
  );
}

/** @param {PlannedPeriod} period */
function item(period) {
  const { kind, job, match, from, until = from } = period;
  const times = `from ${when(from, store.now())} until ${when(until, store.now())}`;
  return h(
    'li',
    {},
    kind === 'pause' ? mark('paused', true) : silenceMark(),
    h(
      'span',
      {},
      isolated(subject(period), 'name'),
      ` will be ${kind === 'pause' ? 'paused' : 'silenced'} ${times}`,
      h('div', { class: 'dim' }, noteAndAuthor(period)),
    ),
    store.mayOperateOn(job ?? match) && actionButton('Withdraw', () => void askWithdraw(period, times)),
  );
}

/** @param {PlannedPeriod} period @param {string} times */
async function askWithdraw(period, times) {
  const effect = h('p', {}, isolated(`This withdraws the ${period.kind} of ${subject(period)} ${times}.`));
  if (await confirmed(`Withdraw the ${period.kind}?`, 'withdraw-dialog', [effect], 'Withdraw')) {
    await withdraw(period);
  }
}
