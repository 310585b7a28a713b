// What the lists of stored runs share: filters, columns, and the note on missing records.

/** @import {Child} from '../lib/dom.js' */
/** @import {Filter} from '../widgets/filters.js' */
/** @import {RunPage, RunRecord} from '../api/types.js' */
import { runAddress } from '../routing/fragments.js';
import { h, isolated } from '../lib/dom.js';
import { between, duration, listed, utc, when } from '../lib/format.js';
import { healthOfOutcome } from '../health/job-health.js';
import { cause, starter, triggers } from '../health/status-text.js';
import { labelled } from '../health/status-icons.js';
import { silentHosts } from '../health/node-problems.js';
import { plain } from '../output/ansi.js';
import { resultName, statuses } from './run-plot.js';
import { store } from '../state/store.js';

/** @returns {Filter[]} */
export const recordFilters = () => [
  ['status', 'Result', ['failure,missed,lost', ...statuses], (choice) => choice.replaceAll(',', ', ')],
  ['node', 'Node', store.nodes],
  ['trigger', 'Trigger', Object.keys(triggers)],
  ['from', 'From', 'datetime-local'],
  ['to', 'To', 'datetime-local'],
];

export const recordHeads = ['Time', 'Result', 'Duration', 'Node', 'Started by', 'Cause'];

/**
 * @param {RunRecord} record
 * @param {string} job its present name in the dashboard
 * @returns {Child[]}
 */
export function recordCells({ status, time, run, missed }, job) {
  const at = when(time, store.now(), true);
  const firings = missed?.count ?? 1;
  const times = firings > 1 ? ` ${firings} times` : '';
  const result = labelled(healthOfOutcome(status), resultName(status) + times);
  if (!run) {
    const due = h('span', { title: utc(time) }, at);
    return [due, result, null, isolated(missed?.node ?? ''), null, isolated(missed?.reason ?? '')];
  }
  const attempt = (run.attempt ?? 1) > 1 ? `, attempt ${run.attempt}` : '';
  return [
    h('a', { href: runAddress(job, run.run_id), title: utc(time) }, at),
    result,
    duration(run.duration),
    isolated(run.node ?? ''),
    isolated(starter(run, store.entries.get(job)?.job) + attempt),
    h(
      'span',
      {},
      isolated(cause(run)),
      run.error_line && h('code', { class: 'error-line' }, isolated(plain(run.error_line))),
    ),
  ];
}

/** Names the hosts that do not respond, and the runs that they have begun. Returns '' if there are none. */
export function missingHostsNote() {
  const hosts = silentHosts(store.cluster, store.problems);
  if (hosts.length === 0) {
    return '';
  }
  const begun = store
    .list()
    .flatMap(({ job }) =>
      (job.running_on ?? [])
        .filter((run) => run.unreachable)
        .map((run) => `${job.name} at ${when(run.started_at, store.now())}`),
    );
  const unfinished = begun.length > 0 ? ` Started there, without a known result: ${listed(begun)}.` : '';
  return `${listed(hosts)} ${hosts.length > 1 ? 'are' : 'is'} not responding, so recent runs may be missing.${unfinished}`;
}

/**
 * Says which records may be missing.
 * @param {Pick<RunPage, 'complete_since'|'gaps'|'catching_up'>} coverage
 * @param {string} [from] the time back to which the answer reaches, if that is known
 */
export function coverageNote({ complete_since: since, gaps = [], catching_up: catchingUp }, from = '') {
  const at = (/** @type {string} */ instant) => when(instant, store.now());
  const notes = [missingHostsNote()];
  if (catchingUp) {
    notes.push('This node is still fetching older records.');
  }
  if (gaps.length > 0) {
    const periods = gaps.map((gap) => {
      const whose = gap.node ? `for ${gap.node} ` : '';
      return `${whose}from ${between(gap.from, gap.to, store.now())}`;
    });
    notes.push(`Records may be missing ${listed(periods)}.`);
  }
  const complete = !since || Date.parse(since) <= Date.parse(from);
  if (!complete) {
    notes.push(`Records from before ${at(since)} may be missing.`);
  }
  return notes.filter(Boolean).join(' ');
}

/**
 * The note above a page of records.
 * @param {RunPage} page
 * @param {URLSearchParams} query
 */
export function pageNote(page, query) {
  const from = page.next_cursor ? page.runs.at(-1)?.time : (query.get('from') ?? '');
  const empty = page.runs.length === 0 ? 'No run matches. ' : '';
  return empty + coverageNote(page, from);
}
