// The dialogs that repair or dismiss a selection of firings. Both show the agent's plan, and act on exactly that plan.

/** @import {Dismissal, RepairPlan, RepairWork} from '../api/types.js' */
/** @import {Offer} from './offers.js' */
/** @import {Selection} from './undone.js' */
import { dismissal as dismissalOffer } from './offers.js';
import { placeOrder } from './orders.js';
import { jobOnHost, planNotes, planTable } from './plan-table.js';
import { ask } from './question.js';
import { amount, firingsIn, planQuery } from './undone.js';
import * as api from '../api/client.js';
import { nameOn } from '../api/qualified-names.js';
import { dateNote, paragraph } from '../chains/round-dialogs.js';
import { button, h } from '../lib/dom.js';
import { day } from '../lib/periods.js';
import { count, errorText, listed } from '../lib/format.js';
import { store } from '../state/store.js';

/** The firings that a plan omits unless the user includes them. @type {Record<'lost'|'paused', string>} */
const inclusions = {
  lost: 'Include the firings whose work may have been done. I have checked that it was not.',
  paused: 'Include the firings that a pause has skipped.',
};

/**
 * The checkbox that adds some firings to a selection, if the plan has such firings.
 * @param {keyof typeof inclusions} option
 * @param {Selection} selection
 * @param {RepairPlan} plan
 * @param {() => void} reload
 */
function inclusion(option, selection, plan, reload) {
  const toggle = () => {
    selection[option] = !selection[option];
    reload();
  };
  const box = h('input', { type: 'checkbox', id: `include-${option}`, checked: selection[option], onchange: toggle });
  const applies = selection[option] || plan.work.some(({ state }) => state === `needs-${option}`);
  return applies && h('label', { class: 'check' }, box, inclusions[option]);
}

/** Lets the user extend a selection from the open problems to the last days. @param {Selection} selection @param {() => void} reload */
function periodChoice(selection, reload) {
  const options = [1, 7, 28].map((days) =>
    h(
      'option',
      { value: new Date(store.now() - days * day).toISOString() },
      `Everything undone within ${count(days, 'day')}`,
    ),
  );
  const choice = h('select', { id: 'repair-period' }, h('option', { value: '' }, 'The open problems'), ...options);
  choice.addEventListener('change', () => {
    selection.from = choice.value;
    reload();
  });
  return h('label', {}, 'Firings', choice);
}

/** Says so if a job has changed since the newest failed run of some work. @param {RepairWork} work */
async function changeNote({ steps: [step] = [], host, firings = [] }) {
  const [name, id] = [nameOn(step, host), firings.at(-1)?.run_ids?.[0]];
  const [job, record] = id ? await Promise.all([api.job(name), api.record(name, id)]).catch(() => []) : [];
  const sums = [job?.checksum, record?.run?.checksum];
  return (
    sums.every(Boolean) &&
    sums[0] !== sums[1] &&
    paragraph('The command or its files have changed since the failure. The repair runs the present ones.')
  );
}

/**
 * Shows the plan for a selection, and orders its repair.
 * @param {Offer & {kind: 'repair'}} offer
 * @param {(other: Offer) => unknown} askInstead opens the dialog of a different offer
 */
export function askRepair({ job, selection: selected, otherwise }, askInstead) {
  const selection = { ...selected };
  const instead = (/** @type {string} */ label, /** @type {Offer} */ other) => {
    const choice = button(label, () => {
      choice.closest('dialog')?.close();
      askInstead(other);
    });
    return choice;
  };
  /** @type {HTMLElement|undefined} */
  let period;
  const title = job ? `Repair ${job}?` : 'Repair these jobs?';
  const submit = store.may('operate') ? 'Repair' : undefined;
  return ask({ job, title, testid: 'repair-dialog', submit, failed: 'Not started' }, async (reload) => {
    const plan = await api.repairPlan(planQuery(selection));
    const ready = plan.work.filter(({ state }) => state === 'ready');
    const isBusy = plan.work.some(({ state }) =>
      ['in-progress', 'repeating', 'approval', 'needs-access'].includes(state),
    );
    const repeat = !isBusy && firingsIn(plan.work) <= 1 && otherwise;
    period ??= periodChoice(selection, reload);
    const definition = store.entries.get(job)?.job;
    return {
      content: [
        !job && period,
        paragraph(planSummary(plan, ready)),
        plan.work.length > 0 && planTable(plan.work),
        ...planNotes(plan),
        definition && firingsIn(ready) === 1 && dateNote(definition, ready[0].first),
        definition && ready.length > 0 && (await changeNote(ready[0])),
        submit && inclusion('lost', selection, plan, reload),
        submit && inclusion('paused', selection, plan, reload),
        h(
          'p',
          { class: 'alternatives operates' },
          repeat && ready.length === 0 && instead('Start it anyway …', repeat),
          repeat && ready.length > 0 && definition?.parameters && instead('Change values …', repeat),
          submit && plan.dismissals && instead('Dismiss …', dismissalOffer(selection, job)),
        ),
      ],
      send: ready.length > 0 ? () => placeOrder(plan, selection) : undefined,
    };
  });
}

/** @param {RepairPlan} plan @param {RepairWork[]} ready */
function planSummary({ work, dismissed }, ready) {
  if (ready.length > 0) {
    const order = firingsIn(ready) > 1 ? ', oldest first, and stops a job at its first new failure' : '';
    const rest = ready.some(({ more }) => more) ? ' The later firings need a further repair.' : '';
    return `The agent repairs ${count(firingsIn(ready), 'firing')}${order}. It continues if you close this page.${rest}`;
  }
  if (work.length > 0) {
    return 'Nothing can be repaired now.';
  }
  return dismissed ? 'Nothing is left to repair, because it was dismissed.' : 'Nothing is left to repair.';
}

/**
 * Stores dismissals, and continues after a refusal.
 * @param {Set<Dismissal>} left loses those that were stored, so that the user can try the others again
 * @param {string} note
 */
async function dismissAll(left, note) {
  const total = left.size;
  const refusals = [];
  for (const dismissal of left) {
    try {
      await api.dismiss({ ...dismissal, note });
      left.delete(dismissal);
    } catch (error) {
      if (error instanceof api.APIError && (error.status === 401 || error instanceof api.UnknownResult)) {
        throw error; // This is not a refusal of one dismissal.
      }
      refusals.push(`${jobOnHost(dismissal)} (${errorText(error)})`);
    }
  }
  if (refusals.length > 0) {
    throw new Error(listed(refusals) + (refusals.length < total ? '. The other jobs were dismissed.' : ''));
  }
}

/** Shows the failures of a plan, and asks why nobody will repair them. @param {Offer & {kind: 'dismiss'}} offer */
export function askDismiss({ job, selection: selected, isCleanup }) {
  const selection = { ...selected };
  const note = h('input', { maxlength: 500, required: true, pattern: '.*\\S.*', autocomplete: 'off', autofocus: true });
  const title = job ? `Dismiss the failures of ${job}?` : 'Dismiss these failures?';
  return ask({ job, title, testid: 'dismiss-dialog', submit: 'Dismiss', failed: 'Not dismissed' }, async (reload) => {
    const plan = await api.repairPlan(planQuery(selection));
    const dismissible = plan.work.filter((work) => work.dismissible);
    const rows = plan.work.map((work) => ({
      ...work,
      action: work.dismissible ? 'dismiss' : `not dismissed: ${work.reason ?? work.action}`,
    }));
    const table = [
      rows.length > 0 && planTable(rows, 'Failures'),
      ...planNotes(plan),
      inclusion('paused', selection, plan, reload),
    ];
    if (!plan.dismissals) {
      return { content: [paragraph('Nothing can be dismissed now.'), ...table] };
    }
    const left = new Set(plan.dismissals);
    const dismissed = isCleanup ? 'the failed cleanup' : amount(dismissible);
    const meaning = isCleanup ? 'you have cleaned up by hand' : `nobody will repair ${dismissed}`;
    return {
      content: [
        paragraph(`This records that ${meaning}. The next failure is reported as usual.`),
        ...table,
        h('label', {}, 'Note', note),
      ],
      send: async () => {
        await dismissAll(left, note.value.trim());
        return `${job ? 'dismissed' : 'Dismissed'} ${dismissed}`;
      },
    };
  });
}
