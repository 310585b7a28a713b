// A dialog that shows the current state of something, and then acts on exactly that state.

/** @import {Child} from '../lib/dom.js' */
import { explainFailure, reportResult } from './results.js';
import { APIError, FailedStart } from '../api/client.js';
import { h, isolated, redraw, replace } from '../lib/dom.js';
import { errorText } from '../lib/format.js';
import { store } from '../state/store.js';
import { open } from '../widgets/dialog.js';
import { toast } from '../widgets/toasts.js';

/**
 * What the user sees, and the request that applies to it. send returns the result in words. It is absent if there is
 * nothing to confirm.
 * @typedef {{content: Child[], send?: () => Promise<string>}} Shown
 */

/**
 * Asks before an action. If the agent refuses because the state has changed, the dialog shows the new state and asks
 * again. After any other error, it stays open with its values. The promise resolves when the dialog is open.
 * @param {object} question
 * @param {string} [question.job] absent if the action covers several jobs
 * @param {string} question.title
 * @param {string} question.testid
 * @param {string} [question.submit]
 * @param {string} question.failed begins an error message
 * @param {(reload: () => void) => Promise<Shown>} load reload shows the question again, after the user has changed an option
 */
export async function ask({ job, title, testid, submit, failed }, load) {
  const body = h('div', { class: 'question' });
  const error = h('p', { class: 'error', role: 'alert' });
  /** @type {Shown} */
  let shown;
  let isSending = false;

  const updateSubmit = () =>
    body.closest('form')?.querySelector('[type=submit]')?.toggleAttribute('disabled', !shown.send);
  let loads = 0;
  const show = async () => {
    const number = ++loads;
    const loaded = await load(reload);
    if (number === loads) {
      shown = loaded;
      redraw(body, number, () => shown.content);
      updateSubmit();
    }
  };
  const reload = () => {
    shown = { content: shown.content }; // The old request does not match the new option.
    updateSubmit();
    replace(error);
    show().catch((failure) => replace(error, isolated(explainFailure(failed, failure))));
  };
  /** @param {unknown} failure */
  const explain = async (failure) => {
    const isFromAgent = failure instanceof APIError || failure instanceof FailedStart;
    if (!isFromAgent || failure.code !== 'changed') {
      return explainFailure(failed, failure);
    }
    return show().then(
      () =>
        `${failed}, because this has changed since it was shown.${shown.send ? ' Check the new state, and confirm again.' : ''}`,
      (other) => `${failed}, because this has changed. The new state could not be loaded: ${errorText(other)}`,
    );
  };
  /** @param {() => Promise<string>} request */
  const send = async (request) => {
    isSending = true;
    try {
      reportResult({ text: `${job ? `${job}: ` : ''}${await request()}` });
      dialog.close();
    } catch (failure) {
      replace(error, isolated(await explain(failure)));
    }
    isSending = false;
    store.refresh();
    await (job && store.touch(job)); // With many jobs, the whole list takes longer.
  };

  try {
    await show();
  } catch (failure) {
    toast(explainFailure(failed, failure), 'bad');
    return;
  }
  const dialog = open(title, testid, [body, error], submit, () => {
    if (!isSending && shown.send) {
      void send(shown.send);
    }
    return false;
  });
  updateSubmit();
}
