// Creates, lists and ends silences.

/** @import {Job, Silence} from '../api/types.js' */
import * as actions from './actions.js';
import { confirmed, open } from '../widgets/dialog.js';
import { embedded } from '../lib/text-direction.js';
import { actionButton, h, isolated, redraw, setText } from '../lib/dom.js';
import { count, listed, when } from '../lib/format.js';
import { split } from '../api/qualified-names.js';
import { selects, targetText } from '../lib/name-patterns.js';
import { period } from '../lib/periods.js';
import { store } from '../state/store.js';
import { foldedJobs } from '../health/summary.js';

const hour = 3600;
const day = 24 * hour;

/** The lengths of a silence, in seconds. */
const lengths = {
  '1 hour': hour,
  '2 hours': 2 * hour,
  '8 hours': 8 * hour,
  '1 day': day,
  '3 days': 3 * day,
  '7 days': 7 * day,
  '14 days': 14 * day,
  '30 days': 30 * day,
  '90 days': 90 * day,
};

/** Says what a silence covers, and until when. @param {Silence} silence */
function silenceTitle({ node, until, ...target }) {
  const jobs = targetText(target) === '*' ? 'Every job' : targetText(target);
  const subject = jobs ? jobs + (node ? ` on ${node}` : '') : `Node ${node}`;
  return `${subject} is silenced until ${when(until, store.now())}`;
}

/** The note and the author of a silence or a pause. @param {{note?: string|null, by?: string|null}} record */
export const noteAndAuthor = ({ note, by }) =>
  [note && embedded(note.replace(/[^.?!]$/, '$&.')), by && `Set by ${embedded(by)}.`].filter(Boolean).join(' ');

/** Says that the token does not cover what the user has entered. */
export const beyondToken = () =>
  `Enter a job or a pattern within the jobs that you may operate: ${listed(store.access?.jobs ?? [])}.`;

/** Says what a new silence would cover. @param {string} match @param {string} node @param {Silence['labels']} [labels] */
function coverage(match, node, labels) {
  if (match) {
    const jobs = foldedJobs().filter(({ job, group }) => {
      const ofOtherHost = node && job.host && !(group?.hosts ?? [job.host]).includes(node);
      return !ofOtherHost && selects({ match, labels }, split(job.name).name, job.labels);
    });
    return jobs.length === 0 ? 'No job matches.' : `Covers ${count(jobs.length, 'job')}${node && ` on ${node}`}.`;
  }
  return node
    ? `Covers the problems of ${node} itself, and its Local, EveryNode and crontab jobs.`
    : 'Enter a job or a pattern, choose a host, or do both.';
}

/**
 * Opens the form for a new silence.
 * @param {string} name the dashboard's name of a job, a pattern, or ''
 * @param {string} [node] by default, the host to which the job belongs
 */
export function askSilence(name, node = store.entries.get(name)?.job.host ?? '') {
  const pattern = h('input', { name: 'match', maxlength: 256, autocomplete: 'off', spellcheck: 'false' });
  pattern.value = split(name).name;
  const hosts = new Set(['', ...store.nodes, store.machine?.name ?? '', node]);
  const host = h(
    'select',
    { name: 'node' },
    ...[...hosts].map((value) => h('option', { value, selected: value === node }, value || 'All hosts')),
  );
  const length = h(
    'select',
    { name: 'length' },
    ...Object.entries(lengths).map(([label, value]) => h('option', { value }, label)),
  );
  const note = h('input', { name: 'note', maxlength: 500, autocomplete: 'off' });
  const preview = h('p', { class: 'dim', 'aria-live': 'polite' });
  const starts = h(
    'select',
    { name: 'start' },
    h('option', { value: '' }, 'Now'),
    h('option', { value: 'later' }, 'Later …'),
  );
  const from = h('input', { type: 'datetime-local', name: 'from', 'aria-label': 'Start of the silence' });
  const update = () => {
    const match = pattern.value.trim();
    const isSame = (/** @type {Silence} */ other) => targetText(other) === match && (other.node ?? '') === host.value;
    const replaced = !starts.value && store.silences.find(isSame);
    const replacement = replaced ? ` This replaces the silence until ${when(replaced.until, store.now())}.` : '';
    const isAllowed = store.mayOperateOn(match);
    setText(preview, isAllowed ? coverage(match, host.value) + replacement : beyondToken());
    dialog.querySelector('[type=submit]')?.toggleAttribute('disabled', !isAllowed);
    [from.hidden, from.required] = [!starts.value, Boolean(starts.value)];
  };

  const send = () => {
    const request = { match: pattern.value.trim(), node: host.value, note: note.value.trim() };
    const seconds = Number(length.value);
    if (!starts.value) {
      return actions.silence({ ...request, seconds });
    }
    const { from: start, to: until } = period(Date.parse(from.value), Date.parse(from.value) + 1000 * seconds);
    return actions.plan({ kind: 'silence', ...request, from: start, until });
  };
  let isSending = false;

  const submit = () => {
    if (!isSending && (pattern.value.trim() || host.value)) {
      isSending = true;
      void send().then((done) => {
        isSending = false;
        return done && dialog.close();
      });
    }
    return false; // The form keeps its values if the agent refuses the silence.
  };
  const dialog = open(
    'Silence problems',
    'silence-dialog',
    [
      h('p', {}, 'Silenced problems stay visible, but nobody is alerted. Jobs and their own hooks keep running.'),
      h('label', {}, 'Job or pattern', pattern),
      h('label', {}, 'Host', host),
      preview,
      h('label', {}, 'Start', starts),
      from,
      h('label', {}, 'Duration', length),
      h('label', {}, 'Reason', note),
    ],
    'Silence',
    submit,
  );
  dialog.addEventListener('input', update);
  update();
}

/** @param {Silence} silence @param {(silence: Silence) => Promise<unknown>} end */
export function silenceItem(silence, end) {
  return h(
    'li',
    {},
    h('span', {}, isolated(silenceTitle(silence), 'name'), h('div', { class: 'dim' }, noteAndAuthor(silence))),
    store.mayOperateOn(silence.match) && actionButton('Unsilence', () => void end(silence)),
  );
}

/** Opens the list of the silences that are in effect. */
export function showSilences() {
  const list = h('ul', { class: 'paused', tabindex: '-1', autofocus: true });
  const draw = () =>
    redraw(list, store.silences, () =>
      store.silences.length === 0
        ? [h('li', {}, 'Nothing is silenced.')]
        : store.silences.map((silence) => silenceItem(silence, actions.unsilence)),
    );
  draw();
  const unsubscribe = store.on('cluster', draw);
  open('Silences', 'silences-dialog', [list]).addEventListener('close', unsubscribe);
}

/** Whether a silence covers the problems of a job on at least one host. @param {Silence} silence @param {Job} job */
function covers({ match, labels, node }, job) {
  const mayRunThere = !node || (job.host ? job.host === node : store.allows(job, node));
  const runsPerHost = Boolean(job.host) || store.everywhere(job) || !store.cluster?.elect_leader;
  return mayRunThere && (match ? selects({ match, labels }, split(job.name).name, job.labels) : runsPerHost);
}

/** Ends a silence from the page of a job. Asks first if the silence covers more than the job. @param {Silence} silence @param {Job} job */
async function endForJob(silence, job) {
  const namesJob = silence.match === split(job.name).name;
  const scope = h(
    'p',
    {},
    isolated(`${silenceTitle(silence)}. ${coverage(silence.match ?? '', silence.node ?? '', silence.labels)}`),
  );
  if (namesJob || (await confirmed('End the whole silence?', 'unsilence-dialog', [scope], 'Unsilence'))) {
    await actions.unsilence(silence);
  }
}

/** Fills a list with the silences that cover a job. @param {HTMLElement} list @param {Job} job */
export function drawSilencesOf(list, job) {
  const silences = store.silences.filter((silence) => covers(silence, job));
  list.hidden = silences.length === 0;
  // A title changes at midnight, when "tomorrow" becomes today.
  redraw(list, [job.name, silences, silences.map(silenceTitle)], () =>
    silences.map((silence) => silenceItem(silence, () => endForJob(silence, job))),
  );
}
