// The dialogs that repair one firing, or dismiss the failures of a plan.

/** @import {Dismissal, Job, RepairPlan, RepairWork} from '../api/types.js' */
/** @import {Offer} from './offers.js' */
/** @import {Shown} from './question.js' */
import { valuesOfRun } from './earlier-values.js';
import { jobOnHost, planNotes, planTable } from './plan-table.js';
import { ask } from './question.js';
import { amount, planQuery, selectionOf, workOn } from './undone.js';
import * as api from '../api/client.js';
import { nameOn, split } from '../api/qualified-names.js';
import { dateNote, earlierFirings, paragraph } from '../chains/round-dialogs.js';
import { chained } from '../chains/stopped-round.js';
import { button, h } from '../lib/dom.js';
import { errorText, listed, when } from '../lib/format.js';
import { valueLines } from '../runs/values.js';
import { store } from '../state/store.js';

/** @typedef {Offer & {kind: 'repair'}} Repair */
/** The plan for one firing. doubt says why its work may have been done. @typedef {{job: Job, work?: RepairWork, doubt?: string, dismissed?: boolean}} Found */

/** @param {Repair} offer @returns {Promise<Found>} */
async function findWork({ job: name, firing, node }) {
  const job = await api.job(name);
  const host = job.host ?? node;
  const selection = planQuery({ ...selectionOf(job), node: job.host || store.everywhere(job) ? host : '' });
  const load = (/** @type {boolean} */ lost) =>
    api.repairPlan(new URLSearchParams([...selection, ['from', firing], ['to', firing], ['lost', String(lost)]]));
  // A name with an asterisk also selects other jobs. The work of a chain is listed under its first job.
  const ofJob = (/** @type {RepairPlan} */ plan) =>
    workOn(
      plan.work.filter((one) => chained(job) || one.job === split(job.name).name),
      host,
    );
  const plan = await load(false);
  const work = ofJob(plan);
  return work?.state === 'needs-lost'
    ? { job, work: ofJob(await load(true)), doubt: work.reason }
    : { job, work, dismissed: plan.dismissed };
}

/** The values of the runs that a repair repeats. @param {RepairWork} work */
async function repeatedValues({ steps = [], host, firings = [] }) {
  const ids = firings[0].run_ids ?? [];
  // If some steps were missed, the plan does not say which steps the runs belong to.
  const known = ids.length === steps.length ? ids : [];
  const values = await Promise.all(known.map((id, i) => valuesOfRun(nameOn(steps[i], host), id)));
  return values.flatMap(({ set, received }, i) =>
    valueLines({ set, received }).map(([label, text]) =>
      paragraph(`${label}${steps.length > 1 ? ` of ${steps[i]}` : ''}: ${text.replaceAll('\n', ', ')}`),
    ),
  );
}

/**
 * @param {Repair} offer
 * @param {Found} found
 * @param {(label: string) => HTMLElement} plainStart returns a button that starts the firing without a plan
 * @returns {Promise<Shown>}
 */
async function showRepair({ firing, problem }, { job, work, doubt, dismissed }, plainStart) {
  const which = `${chained(job) ? 'round' : 'firing'} of ${when(firing, store.now(), true)}`;
  if (work?.state !== 'ready') {
    const reason = work?.reason ?? (dismissed ? 'it was dismissed' : 'it no longer needs a repair');
    const mayStart = work && work.state !== 'approval' && work.state !== 'needs-access' && !job.running;
    return {
      content: [paragraph(`The ${which} is not repeated: ${reason}.`), mayStart && plainStart('Start it anyway …')],
    };
  }
  const { steps = [], host } = work;
  const where = host ? ` on ${host}` : '';
  const effect = chained(job)
    ? `Runs ${listed(steps)} in the ${which}${where}, and then the later steps. Other steps keep their results.`
    : `Runs the ${which}${where}.`;
  return {
    content: [
      paragraph(effect),
      dateNote(job, firing),
      doubt && paragraph(`Check first whether the work was done, because ${doubt}.`, 'remark'),
      ...(await repeatedValues(work)),
      job.parameters && plainStart('Change values …'),
      ...earlierFirings(problem),
    ],
    send: async () => {
      const { reason = 'started', together } = await api.repair(work);
      const left = together ? [] : steps.slice(1);
      return left.length > 0 ? `${reason}, but ${listed(left)} did not start` : reason;
    },
  };
}

/**
 * Asks before a firing is repaired. The agent refuses the repair if the firing may have been started since the question.
 * @param {Repair} offer
 * @param {() => unknown} askPlainly asks about offer.otherwise
 */
export function askRepair(offer, askPlainly) {
  const plainStart = (/** @type {string} */ label) => {
    const start = button(label, () => {
      start.closest('dialog')?.close();
      askPlainly();
    });
    return h('p', {}, start);
  };
  const { job, otherwise } = offer;
  const [title, submit] =
    otherwise.kind === 'retry'
      ? [`Retry from ${job}?`, 'Retry']
      : [`Run ${job}${otherwise.again ? ' again' : ''}?`, 'Run'];
  return ask({ job, title, testid: 'repair-dialog', submit, failed: 'Not started' }, async () =>
    showRepair(offer, await findWork(offer), plainStart),
  );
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
export function askDismiss({ job, selection, isCleanup }) {
  const note = h('input', { maxlength: 500, required: true, pattern: '.*\\S.*', autocomplete: 'off', autofocus: true });
  const title = job ? `Dismiss the failures of ${job}?` : 'Dismiss these failures?';
  return ask({ job, title, testid: 'dismiss-dialog', submit: 'Dismiss', failed: 'Not dismissed' }, async () => {
    const plan = await api.repairPlan(planQuery(selection));
    const dismissible = plan.work.filter((work) => work.dismissible);
    const rows = plan.work.map((work) => ({
      ...work,
      action: work.dismissible ? 'dismiss' : `not dismissed: ${work.reason ?? work.action}`,
    }));
    const table = [rows.length > 0 && planTable(rows, 'Failures'), ...planNotes(plan)];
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
