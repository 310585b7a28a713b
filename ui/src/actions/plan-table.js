// The rows of a repair plan, and what the agent says about its limits.

/** @import {Job, RepairPlan, RepairWork} from '../api/types.js' */
import { amount, planQuery, selectionOf, undoneOf } from './undone.js';
import * as api from '../api/client.js';
import { split } from '../api/qualified-names.js';
import { h, isolated, labelledTable, warning } from '../lib/dom.js';
import { errorText, utc, when } from '../lib/format.js';
import { store } from '../state/store.js';

/** Names a job with its host. @param {{job: string, host?: string}} which */
export const jobOnHost = ({ job, host }) => (host ? `${job} on ${host}` : job);

/** @param {RepairWork} work */
function row(work) {
  const { count, more, first, action } = work;
  const last = work.last ?? first;
  const instants = first === last ? [first] : [first, last];
  const cells = [
    h('td', {}, isolated(jobOnHost(work))),
    h('td', {}, `${count.toLocaleString('en')}${more ? '+' : ''}`),
    h('td', { title: instants.map(utc).join(' to ') }, instants.map((at) => when(at, store.now())).join(' to ')),
    h('td', {}, isolated(action)),
  ];
  return h('tr', {}, ...cells);
}

/**
 * @param {RepairWork[]} work
 * @param {string} [label]
 */
export const planTable = (work, label = 'Repair plan') =>
  h(
    'div',
    { class: 'plan', role: 'group', tabindex: '0', 'aria-label': label },
    labelledTable(['Job', 'Firings', 'Due', 'Action'], work.map(row)),
  );

/** @param {RepairPlan} plan */
export function planNotes({ gaps = [], notes = [] }) {
  const at = (/** @type {string} */ instant) => when(instant, store.now());
  return [
    ...gaps.map(({ from, to, reason }) => `Failures from ${at(from)} to ${at(to)} may be missing: ${reason}.`),
    ...notes.map((note) => `${note[0].toUpperCase()}${note.slice(1)}.`),
  ].map((text) => h('p', { class: 'remark' }, isolated(text)));
}

/** Lists the firings that stay undone if some jobs get an extra run. It is empty if there are none. @param {Job[]} jobs */
export async function undoneNote(jobs) {
  const [first, ...others] = jobs.filter((job) => undoneOf(job).length > 0);
  if (!first) {
    return [];
  }
  const names = [...new Set([first, ...others].map(({ name }) => split(name).name))];
  const isOfChosenHost = (/** @type {RepairWork} */ { host }) => jobs.some((job) => !job.host || job.host === host);
  try {
    const plan = await api.repairPlan(planQuery(others.length > 0 ? { jobs: names } : selectionOf(first)));
    const work = plan.work.filter((one) => one.state !== 'manual' && isOfChosenHost(one));
    const text = `An extra run does not repair ${amount(work)}, even if it succeeds.`;
    const rows = work.map((one) => ({ ...one, action: 'stays undone' }));
    return work.length > 0 ? [h('p', { class: 'remark' }, text), planTable(rows, 'Firings that stay undone')] : [];
  } catch (error) {
    return [warning(`Failed firings stay undone, but their list could not be loaded: ${errorText(error)}.`)];
  }
}
