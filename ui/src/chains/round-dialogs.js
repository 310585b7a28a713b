// The dialogs that start a round of a chain, or repeat a part of one.

/** @import {Chain, Parameter, Start} from '../api/types.js' */
/** @import {Child} from '../lib/dom.js' */
import { actOnJob, askToSignIn } from '../actions/actions.js';
import { ParameterFields } from '../actions/parameter-fields.js';
import { chainAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { open } from '../widgets/dialog.js';
import { h, isolated, replace } from '../lib/dom.js';
import { errorText, listed, when } from '../lib/format.js';
import { downstream } from './chains.js';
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

/** Asks before a step and those after it run again. @param {Chain} round @param {string} name of the step */
export function askRetry({ firing = '', steps }, name) {
  const following = downstream(steps, name).map((step) => step.name);
  const step = steps.find((one) => one.name === name);
  const content = [
    h(
      'p',
      {},
      isolated(
        `Runs ${name} again in the round of ${when(firing, store.now(), true)}${following.length > 0 ? `, then ${listed(following)}` : ''}. Other steps keep their results.`,
      ),
    ),
    step?.state === 'unknown' &&
      h('p', { class: 'remark' }, 'The node of this step is not responding, so the step may still be running there.'),
  ];
  askValues(
    { job: name, title: `Retry from ${name}?`, testid: 'retry-dialog', content, submit: 'Retry' },
    store.entries.get(name)?.job.parameters ?? [],
    new ParameterFields(step?.run?.values, true),
    (values) => api.retryStep(name, firing, values),
  );
}
