// The rows of a repair plan, and what the agent says about its limits.

/** @import {Job, RepairPlan, RepairWork} from '../api/types.js' */
import { firingsText, undoneOf } from './undone.js';
import { h, isolated, labelledTable } from '../lib/dom.js';
import { forPage } from '../lib/agent-text.js';
import { between, utc } from '../lib/format.js';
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
    h('td', { title: instants.map(utc).join(' to ') }, between(first, last, store.now())),
    h('td', {}, isolated(forPage(action, store.now()))),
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
  return [
    ...gaps.map(({ from, to, reason }) => `Failures from ${between(from, to, store.now())} may be missing: ${reason}.`),
    ...notes.map((note) => `${note[0].toUpperCase()}${note.slice(1)}.`),
  ].map((text) => h('p', { class: 'remark' }, isolated(text)));
}

/** Says which firings stay undone if a job gets an extra run, or returns ''. @param {Job} job */
export function undoneNote(job) {
  const firings = undoneOf(job).flatMap(({ undone }) => (undone ? firingsText(undone, store.now()) : []));
  return firings.length > 0 ? `An extra run does not repair ${firings.join(', or ')}, even if it succeeds.` : '';
}
