// Actions on jobs and on the agent. Each reports its result in a toast.

/** @import {Job, PlannedPeriod, RemovedRun, RunningRun, Silence, SilenceRequest, Start} from '../api/types.js' */
/** @import {Offer} from './offers.js' */
import { failedRun, wereSet } from './earlier-values.js';
import { startAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { confirmed } from '../widgets/dialog.js';
import { h, isolated } from '../lib/dom.js';
import { count, listed, when } from '../lib/format.js';
import { activeRuns, pausesOf, problemsOf, skipsFirings } from '../health/job-health.js';
import { silentHosts } from '../health/node-problems.js';
import { selects, targetText } from '../lib/name-patterns.js';
import { attempt } from './results.js';
import { undoneNote } from './plan-table.js';
import { split } from '../api/qualified-names.js';
import { valueLines } from '../runs/values.js';
import { ownerOf } from '../cluster/host-work.js';
import { stoppedRound } from '../chains/stopped-round.js';
import { store } from '../state/store.js';
import { toast } from '../widgets/toasts.js';

/**
 * Whether a start on a node would overlap a run on another, against the job's concurrencyPolicy.
 * @param {Job} job
 * @param {string} node
 */
export const overlaps = (job, node) =>
  job.concurrencyPolicy !== 'Allow' &&
  !job.host &&
  !store.everywhere(job) &&
  activeRuns(job).some((one) => one.node !== node);

/**
 * Warns if a start would overlap a run on another node, or leave a round stopped or firings undone. The user can confirm
 * it, except for an overlap under Forbid.
 * @param {Job} job
 * @param {string} node
 * @param {boolean} [ask] asks for a confirmation even if there is nothing to warn about
 * @returns {Promise<boolean>}
 */
export async function confirmStart(job, node, ask = false) {
  const host = job.host ?? node;
  if (!skipsFirings(job) && silentHosts(store.cluster, store.problems).includes(host)) {
    return confirmed('The job cannot start', 'double-dialog', [h('p', {}, isolated(`${host} is not responding.`))], '');
  }
  if (skipsFirings(job)) {
    const reason = `Its run on ${listed(job.waits_for ?? [])} may still be in progress, and the job allows only one run at a time. If that host is down, give up the run first.`;
    return confirmed('The job cannot start', 'double-dialog', [h('p', {}, isolated(reason))], '');
  }
  if (overlaps(job, node)) {
    return confirmed(
      'The job is already running',
      'double-dialog',
      [
        h(
          'p',
          {},
          isolated(job.name, 'name'),
          ` is already running on ${activeRuns(job)
            .map((one) => one.node)
            .join(', ')}, and allows only one run at a time (concurrencyPolicy: ${job.concurrencyPolicy}).`,
        ),
      ],
      job.concurrencyPolicy === 'Forbid' ? '' : 'Start a second run',
    );
  }
  const round = problemsOf(job).length > 0 ? await stoppedRound(job) : null;
  if (!round) {
    const where = store.nodes.length > 1 ? ` on ${job.host ?? node}` : '';
    const effect = `This starts one extra run${where}, with today's date.`;
    const undone = undoneNote(job);
    const content = [h('p', {}, isolated(effect)), undone !== '' && h('p', { class: 'remark' }, isolated(undone))];
    return (!ask && !undone) || confirmed(`Run ${job.name} now?`, 'run-dialog', content, 'Run now');
  }
  return confirmed(
    'The chain will not continue',
    'alone-dialog',
    [
      h(
        'p',
        {},
        'This starts only ',
        isolated(job.name, 'name'),
        `. The round of ${when(round.firing ?? '', store.now(), true)} stays stopped, even if the run succeeds. To continue the round, use the first button on the job's page.`,
      ),
    ],
    'Run only this job',
  );
}

/**
 * @param {string} name
 * @param {string} verb past participle
 * @param {() => Promise<Partial<Start>>} act
 */
const actOnJob = (name, verb, act) =>
  attempt(`${name} was not ${verb}`, async () => {
    const { node, reason } = await act();
    void store.touch(name); // With many jobs, the whole list takes longer.
    const namesNode = node && verb === 'started' && store.nodes.length > 1;
    return { text: `${name}: ${reason ?? (namesNode ? `${verb} on ${node}` : verb)}` };
  });

/**
 * The node on which a manual start runs: the job's owner if this node can ask it, or else '' for this node.
 * @param {Job} job
 */
function startNode(job) {
  const owner = store.cluster?.backend === 'gossip' && !job.host ? ownerOf(job, store.cluster) : '';
  return owner === store.node ? '' : owner;
}

/**
 * Starts a job on its owner. If the owner accepts no requests from other nodes, the job starts on this node.
 * @param {Job} job
 * @param {(node: string) => Promise<Start>} start
 */
export async function startOnOwner(job, start) {
  const owner = startNode(job);
  try {
    return await start(owner);
  } catch (error) {
    const isRefusal = error instanceof api.FailedStart && error.code === 'refused';
    if (isRefusal && store.allows(job, store.node)) {
      return start('');
    }
    throw error;
  }
}

/**
 * Asks whether to start a job, or opens the form if the job has parameters or no node to run on.
 * @param {Offer & {kind: 'run'}} offer by default, the node is that of startNode, and the form repeats the run that failed
 */
export async function askRun({ job: name, repeated, node: chosen }) {
  const job = store.entries.get(name)?.job;
  const node = chosen ?? (job ? startNode(job) : '');
  if (job && (job.parameters || wereSet(job.last_run?.values))) {
    location.hash = startAddress(name, repeated || failedRun(job));
  } else if (!job || (!node && !store.allows(job, store.node))) {
    location.hash = startAddress(name);
  } else if (await confirmStart(job, node || store.node, true)) {
    const start = (/** @type {string} */ on) => api.start(name, on);
    await actOnJob(name, 'started', () => (chosen ? start(chosen) : startOnOwner(job, start)));
  }
}

/** Cancels the runs of a job on this node, or else on the node of its oldest run. @param {string} name */
export function sendCancel(name) {
  const nodes = store.entries.get(name)?.job.running_on?.map((one) => one.node) ?? [];
  return nodes.length === 0 || nodes.includes(store.node) ? api.cancel(name) : api.cancelOn(name, nodes[0]);
}

/** Says which run a stop ends. @param {string} name @param {RunningRun} run */
function stopEffect(name, run) {
  const at = (/** @type {string} */ instant) => when(instant, store.now(), true);
  const others = (store.entries.get(name)?.job.running_on?.length ?? 1) - 1;
  return [
    `This ends the run that started at ${at(run.started_at)} on ${run.node}${run.firing ? `, for the firing of ${at(run.firing)}` : ''}.`,
    ...valueLines(run.values).map(([label, text]) => `${label}: ${text.replaceAll('\n', ', ')}`),
    ...(others > 0 ? [`${count(others, 'other run continues', 'other runs continue')}.`] : []),
  ];
}

/** @param {string} name @param {string[]} effects */
const confirmStop = (name, effects) =>
  confirmed(
    `Stop ${name}?`,
    'stop-dialog',
    effects.map((text) => h('p', {}, isolated(text))),
    'Stop',
  );

/** Asks whether to stop one run, or a start that has no run yet. @param {{job: string, run?: RunningRun}} offer */
export async function askStop({ job: name, run }) {
  if (!(await confirmStop(name, run ? stopEffect(name, run) : ['This cancels the start that is waiting.']))) {
    return;
  }
  const verb = run && store.nodes.length > 1 ? `stopped on ${run.node}` : 'stopped';
  await actOnJob(name, verb, async () => {
    if (run) {
      return api.cancelRun(name, run);
    }
    if ((await api.job(name)).running_on) {
      throw new Error('a run has begun meanwhile');
    }
    return api.cancel(name);
  });
}

/** Asks whether to drop the pending retry or poll of a job. @param {{job: string}} offer */
export async function askDrop({ job: name }) {
  const { retry, polls } = store.entries.get(name)?.job ?? {};
  const firing = retry?.firing ? ` for the firing of ${when(retry.firing, store.now(), true)}` : '';
  if (await confirmStop(name, [`This drops its pending ${polls ? 'poll' : 'retry'}${firing}.`])) {
    await actOnJob(name, 'stopped', async () => {
      if ((await api.job(name)).retry?.firing !== retry?.firing) {
        throw new Error('that firing has no pending attempt any more');
      }
      return api.cancelRetries(name);
    });
  }
}

/** Asks whether to stop a run of a removed job. @param {RemovedRun} run */
export const askCancelRemoved = (run) => askStop({ job: run.job, run });

/** @param {{job?: string, match?: string, labels?: Record<string, string>}} which */
const named = (which) => which.job ?? (targetText(which) === '*' ? 'All jobs' : `Jobs that match ${targetText(which)}`);

/**
 * Pauses jobs on all nodes, or the job of one host there.
 * @param {{job?: string, match?: string, labels?: Record<string, string>}} which
 * @param {string} until
 * @param {string} note
 */
export const pause = (which, until, note) =>
  attempt(`${named(which)}: not paused`, async () => {
    const job = store.entries.get(which.job ?? '')?.job;
    const body = note ? { until, note } : { until };
    const {
      pause: made,
      unreached,
      warning,
    } = await (job?.host ? api.pauseOnHost(job.name, body) : api.pause(which, body));
    const text = `${named(which)}: paused${made?.until ? ` until ${when(made.until, store.now())}` : ''}`;
    return { text, unreached, warning: warning ?? made?.warning };
  });

/** Whether a job has a pause that the token may end. @param {Job} job */
export const mayResume = (job) => pausesOf(job).some(({ match }) => store.mayOperateOn(match ?? job.name));

/** The jobs of a resume that a different pause still covers. @param {{job?: string, match?: string, labels?: Record<string, string>}} which */
async function stillPaused({ job: name, ...target }) {
  if (name !== undefined) {
    await store.touch(name);
    return pausesOf(store.entries.get(name)?.job).length > 0 ? [name] : [];
  }
  return store
    .list()
    .filter(({ job }) => selects(target, split(job.name).name, job.labels))
    .filter(({ job }) => pausesOf(job).some((other) => targetText(other) !== targetText(target)))
    .map(({ job }) => job.name);
}

/** Ends a pause. @param {{job?: string, match?: string, labels?: Record<string, string>}} which */
export function resume(which) {
  const job = store.entries.get(which.job ?? '')?.job;
  const isOnHostOnly = job?.host && !pausesOf(job).some(({ everywhere }) => everywhere);
  return attempt(`${named(which)}: not resumed`, async () => {
    const { unreached, warning } = await (isOnHostOnly ? api.resumeOnHost(job.name) : api.resume(which));
    const left = await stillPaused(which);
    const result =
      left.length > 0 ? `this pause has ended, but a different pause still covers ${listed(left)}` : 'resumed';
    return { text: `${named(which)}: ${result}`, unreached, warning };
  });
}

/**
 * Changes a silence or a planned period on all nodes.
 * @param {string} noun
 * @param {string} verb past participle
 * @param {() => Promise<{unreached?: string[], warning?: string}>} send
 */
const changePeriod = (noun, verb, send) =>
  attempt(`The ${noun} was not ${verb}`, async () => ({ ...(await send()), text: `The ${noun} was ${verb}` }));

/** @param {SilenceRequest} request */
export const silence = (request) => changePeriod('silence', 'created', () => api.silence(request));

/** @param {Silence} ended */
export const unsilence = (ended) => changePeriod('silence', 'ended', () => api.unsilence(ended));

/** @param {PlannedPeriod} period */
export const plan = (period) => changePeriod(period.kind, 'planned', () => api.plan(period));

/** @param {PlannedPeriod} period */
export const withdraw = (period) => changePeriod(period.kind, 'withdrawn', () => api.withdraw(period));

/** Loads the configuration. */
export const reload = () =>
  attempt('The configuration was not loaded', async () => {
    const status = await api.reload();
    if (status.state === 'failed') {
      const inEffect = status.settings_loaded
        ? "the host's new settings were loaded, but the previous jobs stay in effect"
        : 'the previous configuration stays in effect';
      throw new Error(`it has ${count(status.errors.length, 'error')}, so ${inEffect}`);
    }
    return { text: `Configuration loaded: ${count(status.jobs, 'job')}` };
  });

/**
 * @param {string} text
 * @param {string} what
 */
export async function copy(text, what) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // The Clipboard API needs a secure context; execCommand does not.
    const area = document.createElement('textarea');
    area.value = text;
    area.className = 'visually-hidden';
    (document.querySelector('dialog[open]') ?? document.body).append(area);
    area.select();
    document.execCommand('copy');
    area.remove();
  }
  toast(`Copied ${what}`, 'good');
}
