// Starts or cancels several jobs in sequence, and produces an incident summary.

import * as api from '../api/client.js';
import { copy, overlaps, sendCancel, startOnOwner } from './actions.js';
import { undoneNote } from './plan-table.js';
import { explainFailure } from './results.js';
import { failedRun, valuesOfRun } from './earlier-values.js';
import { open } from '../widgets/dialog.js';
import { actionButton, button, h, isolated, setText } from '../lib/dom.js';
import * as format from '../lib/format.js';
import { skipsFirings, withSameError } from '../health/job-health.js';
import { detail } from '../health/status-text.js';
import { chained } from '../chains/stopped-round.js';
import { store } from '../state/store.js';
import { toast } from '../widgets/toasts.js';

// Milliseconds between two jobs, to spread the load on shared resources.
const stagger = 400;
// A cancellation blocks until the job exits, so requests overlap. Browsers allow few connections.
const maxConcurrent = 3;

/** Starts a job with the values of the run that failed. @param {string} name */
async function start(name) {
  const job = store.entries.get(name)?.job;
  const failed = job && (job.parameters || job.remote) && failedRun(job);
  const { set, unknown } = failed ? await valuesOfRun(name, failed) : {};
  if (unknown) {
    throw new Error('the run that failed had values that are secret or no longer known: start the job from its page');
  }
  const send = (/** @type {string} */ node) => api.start(name, node, set);
  return job && store.allows(job, store.node) ? startOnOwner(job, send) : send('owner');
}

/** @param {string[]} selected the jobs to list, unless the token does not cover them */
export function openMitigation(selected) {
  const names = selected.filter((name) => store.mayOperateOn(name));
  const rows = names.map((name) => {
    const job = store.entries.get(name)?.job;
    const twice = job !== undefined && (overlaps(job, store.node) || skipsFirings(job));
    const box = h('input', { type: 'checkbox', checked: !twice, onchange: () => draw() });
    const status = h(
      'span',
      { class: 'dim' },
      twice
        ? 'already running on another node'
        : job && chained(job)
          ? 'its chain will not continue'
          : job && undoneNote(job),
    );
    return {
      name,
      box,
      status,
      item: h('li', { 'data-job': name }, h('label', { class: 'check' }, box, isolated(name, 'name')), status),
    };
  });
  /** @typedef {typeof rows[number]} Row */
  const tally = h('p', { role: 'status', tabindex: '-1' });
  const startAll = actionButton('', () => void all('started', start, () => true), { class: 'primary' });
  const cancelAll = actionButton('', () => void all('cancelled', sendCancel, runs), { class: 'danger' });
  const abort = button('Abort', () => busy?.abort());
  /** @type {AbortController|null} */
  let busy = null;

  /** @param {Row} row */
  const runs = ({ name }) => store.entries.get(name)?.job.running === true;
  /** @param {(row: Row) => boolean} fits */
  const chosen = (fits) => rows.filter((row) => row.box.checked && fits(row));

  const draw = () => {
    const [n, cancel] = [chosen(() => true).length, chosen(runs).length];
    setText(startAll, n === names.length ? `Start all ${n}` : `Start ${n}`);
    setText(cancelAll, `Cancel ${cancel} running`);
    startAll.disabled = busy !== null || n === 0;
    cancelAll.disabled = busy !== null || cancel === 0;
    abort.disabled = busy === null;
  };

  /**
   * @param {string} verb
   * @param {(name: string) => Promise<unknown>} act
   * @param {(row: Row) => boolean} fits
   */
  const all = async (verb, act, fits) => {
    const { signal } = (busy = new AbortController());
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
    const queue = chosen(fits);
    let [done, failed, unknown] = [0, 0, 0];
    const left = () => queue.length - done - failed - unknown;
    const counts = () =>
      `${done} ${verb}, ${failed} refused${unknown > 0 ? `, ${unknown} with an unknown result` : ''}`;
    /** @type {Set<Promise<void>>} */
    const inFlight = new Set();
    rows.forEach(({ status }) => setText(status, ''));
    draw();
    abort.focus();

    /** @param {Row} row */
    const one = async ({ name, status }) => {
      status.className = 'dim';
      setText(status, '…');
      try {
        await act(name);
        done++;
        status.className = 'is-ok';
        setText(status, verb);
      } catch (error) {
        if (error instanceof api.UnknownResult) {
          unknown++;
        } else {
          failed++;
        }
        status.className = 'is-failed';
        setText(status, explainFailure(`Not ${verb}`, error));
        if (error instanceof api.APIError && (error.status === 401 || error.status === 403)) {
          busy?.abort(); // the others would be refused as well
        }
      }
      setText(tally, `${counts()}, ${left()} to go`);
    };

    for (const row of queue) {
      if (signal.aborted) {
        break;
      }
      const request = one(row).then(() => {
        inFlight.delete(request);
      });
      inFlight.add(request);
      const pause = new Promise((resolve) => setTimeout(resolve, stagger));
      await Promise.race([aborted, inFlight.size < maxConcurrent ? pause : Promise.race(inFlight).then(() => pause)]);
    }
    await Promise.all(inFlight);
    setText(tally, `${counts()}${left() > 0 ? `, ${left()} skipped` : ''}.`);
    if (!dialog.open) {
      toast(tally.textContent, done === queue.length ? 'good' : 'bad');
    }
    busy = null;
    // Move the focus to the result, not to a button that would start everything again.
    if (document.activeElement === abort) {
      tally.focus();
    }
    store.refresh();
    draw();
  };

  const dialog = open('Start or stop jobs', 'mitigation-dialog', [
    h(
      'p',
      { class: 'dim' },
      `Jobs start ${stagger} ms apart, with today's date and the values of the run that failed. Cancelling ends all runs of a job on one node.`,
    ),
    h('ul', { class: 'results', 'data-testid': 'mitigation-results' }, ...rows.map((row) => row.item)),
    tally,
    h(
      'div',
      { class: 'acts' },
      startAll,
      cancelAll,
      abort,
      button('Copy summary', () => void copy(summary(names), 'the summary as Markdown')),
    ),
  ]);
  const off = store.on('jobs', draw);
  dialog.addEventListener('close', () => {
    busy?.abort();
    off();
  });
  draw();
}

/**
 * The incident in Markdown.
 * @param {string[]} names
 */
function summary(names) {
  const jobs = names.flatMap((name) => store.entries.get(name)?.job ?? []);
  const same = withSameError(jobs);
  // Code spans keep the text from being read as Markdown.
  const quote = (/** @type {string} */ text) => `\`${text.replace(/[\x60\r\n|]/g, ' ')}\``;
  return [
    `# ${format.count(jobs.length, 'job')} failing on ${store.node || 'this node'}, ${format.utc(store.now())}`,
    '',
    ...(same.length > 0 ? [`${same.length} ended with the same line: ${quote(same[0]?.last_error ?? '')}`, ''] : []),
    '| job | exit | finished | took | reason |',
    '| --- | --- | --- | --- | --- |',
    ...jobs.map(
      (job) =>
        `| ${quote(job.name)} | ${format.exit(job.last_run?.exit_code)} | ${format.utc(job.last_run?.finished_at)} | ${format.duration(job.last_run?.duration)} | ${quote(detail(job))} |`,
    ),
    '',
    `Job set ${format.shortID(store.config?.job_set_id)}, agent ${store.version}.`,
    '',
  ].join('\n');
}
