// Actions on jobs and on the agent. Each reports its result in a toast.

/** @import {DecisionRequest, Job, PlannedPeriod, RemovedRun, Silence, SilenceRequest, Start} from '../api/types.js' */
import { failedRun, wereSet } from './earlier-values.js';
import { startAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { confirmed } from '../widgets/dialog.js';
import { h, isolated } from '../lib/dom.js';
import { count, errorText, when } from '../lib/format.js';
import { activeRuns, problemsOf } from '../health/job-health.js';
import { ownerOf } from '../cluster/host-work.js';
import { stoppedRound } from '../chains/stopped-round.js';
import { store } from '../state/store.js';
import { toast } from '../widgets/toasts.js';

/**
 * @param {string} failed prefix of the error message
 * @param {() => Promise<string>} act returns the success message, or '' for none
 * @returns {Promise<boolean>} whether it succeeded
 */
async function attempt(failed, act) {
  try {
    const message = await act();
    if (message) {
      toast(message, 'good');
    }
    return true;
  } catch (error) {
    toast(`${failed}: ${errorText(error)}`, 'bad');
    askToSignIn(error);
    return false;
  }
}

/** Asks the user to sign in or for a token, if that is the cause of an error. @param {unknown} error */
export function askToSignIn(error) {
  if (error instanceof api.SignInError) {
    store.refresh(); // which shows the banner
  } else if (error instanceof api.APIError && error.status === 401 && !(error instanceof api.LocalOnlyError)) {
    document.dispatchEvent(new CustomEvent('locked'));
  }
}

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
 * Warns if a start would overlap a run on another node, or leave a round stopped. The user can confirm
 * it, except for an overlap under Forbid.
 * @param {Job} job
 * @param {string} node
 * @param {boolean} [ask] asks for a confirmation even if there is nothing to warn about
 * @returns {Promise<boolean>}
 */
export async function confirmStart(job, node, ask = false) {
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
    return (
      !ask || confirmed(`Run ${job.name} now?`, 'run-dialog', [h('p', {}, 'This starts one extra run.')], 'Run now')
    );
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
 * @param {() => Promise<Start|Response>} act
 */
export async function actOnJob(name, verb, act) {
  const done = await attempt(`${name} was not ${verb}`, async () => {
    const answer = await act();
    const namesNode = 'node' in answer && verb === 'started' && store.nodes.length > 1;
    return `${name}: ${'reason' in answer ? answer.reason : namesNode ? `${verb} on ${answer.node}` : verb}`;
  });
  await store.touch(name);
  return done;
}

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
 * Starts a job, or opens the form if it has parameters or no node to run on.
 * @param {string} name
 * @param {object} [options]
 * @param {boolean} [options.ask] as for confirmStart
 * @param {string} [options.repeated] the ID of the run whose values the form begins with; by default, the run that failed
 * @param {string} [options.node] by default, as in startNode
 */
export async function run(name, { ask, repeated, node: chosen } = {}) {
  const job = store.entries.get(name)?.job;
  const node = chosen ?? (job ? startNode(job) : '');
  if (job && (job.parameters || wereSet(job.last_run?.values))) {
    location.hash = startAddress(name, repeated || failedRun(job));
  } else if (!job || (!node && !store.allows(job, store.node))) {
    location.hash = startAddress(name);
  } else if (await confirmStart(job, node || store.node, ask)) {
    const start = (/** @type {string} */ on) => api.start(name, on);
    await actOnJob(name, 'started', () => (chosen ? start(chosen) : startOnOwner(job, start)));
  }
}

/**
 * The node on which to stop a job: the preferred one, this one, or that of its oldest run. '' if no run has begun.
 * @param {string} name
 * @param {string} [preferred]
 */
function nodeToStop(name, preferred) {
  const nodes = store.entries.get(name)?.job.running_on?.map((one) => one.node) ?? [];
  return [preferred ?? '', store.node].find((node) => nodes.includes(node)) ?? nodes[0] ?? '';
}

/** Cancels the runs of a job on one node. @param {string} name */
export const sendCancel = (name, node = nodeToStop(name)) =>
  node && node !== store.node ? api.cancelOn(name, node) : api.cancel(name);

/**
 * Cancels the runs of a job on one node, or else its pending retries.
 * @param {string} name
 * @param {string} [shown] the node of the run that the page shows
 */
export function cancel(name, shown) {
  const [job, node] = [store.entries.get(name)?.job, nodeToStop(name, shown)];
  return job?.retry && !job.running
    ? actOnJob(name, 'stopped', () => api.cancelRetries(name))
    : actOnJob(name, node && store.nodes.length > 1 ? `stopped on ${node}` : 'stopped', () => sendCancel(name, node));
}

/** Like cancel, but asks first. @param {string} name @param {string} [shown] */
export async function askCancel(name, shown) {
  const job = store.entries.get(name)?.job;
  if (!job?.running && !job?.retry) {
    toast(`${name} is not running`, 'bad');
    return;
  }
  const node = nodeToStop(name, shown);
  const effect = job.running
    ? `This ends its runs${node && ` on ${node}`}.`
    : `This drops its pending ${job.polls ? 'poll' : 'retry'}.`;
  if (await confirmed(`Stop ${name}?`, 'stop-dialog', [h('p', {}, isolated(effect))], 'Stop')) {
    await cancel(name, node);
  }
}

/** Asks whether to stop the runs of a removed job on one node. @param {RemovedRun} removed */
export async function askCancelRemoved({ job, node }) {
  if (
    await confirmed(`Stop ${job}?`, 'stop-dialog', [h('p', {}, isolated(`This ends its runs on ${node}.`))], 'Stop')
  ) {
    await actOnJob(job, 'stopped', () => api.cancelOn(job, node));
  }
}

/**
 * Opens a dialog whose code is loaded on demand.
 * @param {(dialogs: typeof import('../on-demand.js')) => void} show
 */
export function openLoaded(show) {
  import('../on-demand.js').then(show, () =>
    toast('The dialog could not be loaded. The agent may be down, or it may have been upgraded.', 'bad'),
  );
}

/** @param {string} name @param {DecisionRequest} approval */
export const decide = (name, approval) =>
  actOnJob(name, approval.decision === 'approve' ? 'approved' : 'rejected', () => api.decide(name, approval));

/** @param {{job?: string, match?: string}} which */
const named = ({ job, match }) => job ?? (match === '*' ? 'All jobs' : `Jobs that match ${match}`);

/** @param {string[]} nodes that have not received the change yet */
const pending = (nodes) => (nodes.length > 0 ? `; the change has not yet reached ${nodes.join(', ')}` : '');

/** @param {string} [warning] why a change that is in effect could not be stored */
function warn(warning) {
  if (warning) {
    toast(`Warning: ${warning}`, 'bad');
  }
}

/**
 * Pauses jobs on all nodes, or the job of one host there.
 * @param {{job?: string, match?: string}} which
 * @param {number} seconds
 * @param {string} note
 */
export async function pause(which, seconds, note) {
  const done = await attempt(`${named(which)}: not paused`, async () => {
    const job = store.entries.get(which.job ?? '')?.job;
    const body = note ? { seconds, note } : { seconds };
    const {
      pause: made,
      unreached,
      warning,
    } = await (job?.host ? api.pauseOnHost(job.name, body) : api.pause(which, body));
    warn(warning ?? made?.warning);
    return `${named(which)}: paused${made?.until ? ` until ${when(made.until, store.now())}` : ''}${pending(unreached)}`;
  });
  store.refresh();
  return done;
}

/** Ends a pause. @param {{job?: string, match?: string}} which */
export async function resume(which) {
  const job = store.entries.get(which.job ?? '')?.job;
  const send = () => (job?.host && !job.paused?.everywhere ? api.resumeOnHost(job.name) : api.resume(which));
  const done = await attempt(`${named(which)}: not resumed`, async () => {
    const { unreached, warning } = await send();
    warn(warning);
    return `${named(which)}: resumed${pending(unreached)}`;
  });
  store.refresh();
  return done;
}

/**
 * Changes a silence or a planned period on all nodes.
 * @param {string} noun
 * @param {string} verb past participle
 * @param {() => Promise<{unreached?: string[], warning?: string}>} send
 */
async function changePeriod(noun, verb, send) {
  const done = await attempt(`The ${noun} was not ${verb}`, async () => {
    const { unreached = [], warning } = await send();
    warn(warning);
    return `The ${noun} was ${verb}${pending(unreached)}`;
  });
  store.refresh();
  return done;
}

/** @param {SilenceRequest} request */
export const silence = (request) => changePeriod('silence', 'created', () => api.silence(request));

/** @param {Silence} ended */
export const unsilence = (ended) => changePeriod('silence', 'ended', () => api.unsilence(ended));

/** @param {PlannedPeriod} period */
export const plan = (period) => changePeriod(period.kind, 'planned', () => api.plan(period));

/** @param {PlannedPeriod} period */
export const withdraw = (period) => changePeriod(period.kind, 'withdrawn', () => api.withdraw(period));

/** Loads the configuration. */
export async function reload() {
  await attempt('The configuration was not loaded', async () => {
    const status = await api.reload();
    if (status.state === 'failed') {
      const inEffect = status.settings_loaded
        ? "the host's new settings were loaded, but the previous jobs stay in effect"
        : 'the previous configuration stays in effect';
      toast(`The configuration has ${count(status.errors.length, 'error')}: ${inEffect}`, 'bad');
      return '';
    }
    return `Configuration loaded: ${count(status.jobs, 'job')}`;
  });
  store.refresh();
}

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
