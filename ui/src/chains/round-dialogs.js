// The dialogs that start a round of a chain, decide on one, or repeat a round or a firing.

/** @import {Chain, Condition, Job, Parameter, Rerun, Start} from '../api/types.js' */
/** @import {Child} from '../lib/dom.js' */
import { actOnJob, askToSignIn, decide, startOnOwner } from '../actions/actions.js';
import { valuesOfRun } from '../actions/earlier-values.js';
import { ParameterFields } from '../actions/parameter-fields.js';
import { chainAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { open } from '../widgets/dialog.js';
import { h, isolated, replace } from '../lib/dom.js';
import { errorText, listed, when } from '../lib/format.js';
import { downstream } from './chains.js';
import { roundValues } from './round-values.js';
import { store } from '../state/store.js';
import { toast } from '../widgets/toasts.js';

/**
 * Opens a dialog that starts a job with values. After an error, the dialog stays open with its values.
 * @param {object} dialog
 * @param {string} dialog.job
 * @param {string} dialog.title
 * @param {string} dialog.testid
 * @param {Child[]} dialog.content
 * @param {string} dialog.submit
 * @param {Parameter[]} parameters
 * @param {ParameterFields} fields
 * @param {(values: Record<string, string>) => Promise<Start>} send
 */
function askValues({ job, title, testid, content, submit }, parameters, fields, send) {
  const error = h('p', { class: 'error', role: 'alert' });
  const form = h('div', { class: 'fields' }, ...parameters.map((parameter) => fields.field(parameter)));
  let sending = false;
  const start = async () => {
    sending = true;
    try {
      const answer = await send(Object.fromEntries(fields.chosen(parameters)));
      dialog.close();
      toast(`${job}: ${answer.reason ?? 'started'}`, 'good');
    } catch (failure) {
      replace(error, isolated(`Not started: ${errorText(failure)}`));
      askToSignIn(failure);
    }
    sending = false;
    await store.touch(job);
  };
  const dialog = open(title, testid, [...content, form, error], submit, () => {
    if (!sending) {
      void start();
    }
    return false;
  });
}

/** Starts a round and shows it. If the first jobs have parameters, it asks for their values. @param {Chain} chain */
export async function runChain({ name, dag, steps }) {
  const from = location.hash;
  const send = async (/** @type {Record<string, string>=} */ values) => {
    const answer = await api.startChain(name, values);
    if (location.hash === from) {
      location.hash = chainAddress(name);
    }
    return answer;
  };
  const declared = steps.flatMap((step) =>
    step.after?.length ? [] : (store.entries.get(step.name)?.job.parameters ?? []),
  );
  if (declared.length === 0) {
    await actOnJob(name, 'started', () => send(undefined));
    return;
  }
  // First jobs share the value of a parameter with the same name.
  const requiredLast = [...declared, ...declared.filter((p) => p.required)];
  const parameters = [...new Map(requiredLast.map((p) => [p.name, p])).values()];
  const content = [h('p', {}, 'This starts one extra round.')];
  askValues(
    { job: name, title: `Run ${dag ?? name}?`, testid: 'chain-dialog', content, submit: 'Run the chain' },
    parameters,
    new ParameterFields(),
    send,
  );
}

/**
 * Asks before steps and those after them run again.
 * @param {Chain} round
 * @param {string[]} names of the steps at which the repeat begins
 */
export function askRetry({ firing = '', steps }, names) {
  const [name, ...others] = names;
  const following = [...new Set(names.flatMap((first) => downstream(steps, first).map((step) => step.name)))];
  const step = steps.find((one) => one.name === name);
  const again = step?.run ? ' again' : '';
  const then = following.length > 0 ? `, then ${listed(following)}` : '';
  const content = [
    h(
      'p',
      {},
      isolated(
        `Runs ${listed(names)}${again} in the round of ${when(firing, store.now(), true)}${then}. Other steps keep their results.`,
      ),
    ),
    step?.state === 'unknown' &&
      h('p', { class: 'remark' }, 'The node of this step is not responding, so the step may still be running there.'),
  ];
  const send = async (/** @type {Record<string, string>} */ values) => {
    const answer = await api.startFiring(name, firing, values, { again: true, others });
    for (const other of answer.together ? [] : others) {
      await api.startFiring(other, firing, {}, { again: true });
    }
    return answer;
  };
  askValues(
    { job: name, title: `Retry from ${listed(names)}?`, testid: 'retry-dialog', content, submit: 'Retry' },
    store.entries.get(name)?.job.parameters ?? [],
    new ParameterFields(step?.run?.values, true),
    send,
  );
}

/**
 * Asks before the firing that has caused a problem runs.
 * @param {Job} job
 * @param {Condition} problem
 * @param {Rerun} rerun
 */
export async function askRerun(job, { node = '', run_id: run, command }, { firing, first, again }) {
  const at = (/** @type {string} */ instant) => when(instant, store.now(), true);
  const fields = new ParameterFields(run && job.parameters ? await valuesOfRun(job.name, run) : {});
  const host = store.everywhere(job) ? node : '';
  const send = (/** @type {Record<string, string>} */ values) => {
    const start = (/** @type {string} */ on) => api.startFiring(job.name, firing, values, { again, node: on });
    return host ? start(host) : startOnOwner(job, start);
  };
  const content = [
    h(
      'p',
      {},
      isolated(`Runs the firing of ${at(firing)}${host && ` on ${host}`}. The job gets the date of that firing.`),
    ),
    first && h('p', {}, `To run all firings since ${at(first)} in order, use the command line:`),
    first && h('code', { class: 'command' }, isolated(command)),
  ];
  askValues(
    {
      job: job.name,
      title: `Run ${job.name}${again ? ' again' : ''}?`,
      testid: 'rerun-dialog',
      content,
      submit: 'Run',
    },
    job.parameters ?? [],
    fields,
    send,
  );
}

/**
 * Asks for the reason of a decision, and shows the values that it applies to.
 * @param {string} name of the approval
 * @param {string} firing
 * @param {'Approve'|'Reject'} verb
 * @param {boolean} [again] whether the decision replaces a rejection
 */
export async function askDecision(name, firing, verb, again) {
  const reason = h('input', { maxlength: 500, autocomplete: 'off', autofocus: true });
  const values = h('div', { class: 'round-values' });
  open(
    `${verb} ${name}?`,
    'decision-dialog',
    [
      h(
        'p',
        {},
        `This applies to the round of ${when(firing, store.now(), true)}. The history keeps the decision and its reason.`,
      ),
      values,
      h('label', {}, 'Reason', reason),
    ],
    verb,
    () => {
      const decision = verb === 'Approve' ? 'approve' : 'reject';
      void decide(name, { decision, reason: reason.value.trim(), firing, again });
      return true;
    },
  );
  try {
    replace(values, ...roundValues((await api.chain(name, firing)).steps));
  } catch (error) {
    replace(values, h('p', { class: 'remark' }, `Could not load the values of the round: ${errorText(error)}.`));
  }
}
