// Reports the result of an action. All actions use this module, so that none claims more than the agent has said.

import * as api from '../api/client.js';
import { forPage } from '../lib/agent-text.js';
import { errorText } from '../lib/format.js';
import { store } from '../state/store.js';
import { toast } from '../widgets/toasts.js';

/**
 * The result of an action that the agent has accepted.
 * @typedef {{text: string, unreached?: string[], warning?: string}} Result unreached: the nodes that lack the change
 */

/** @param {Result} result */
export function reportResult({ text, unreached = [], warning }) {
  if (warning) {
    toast(`Warning: ${warning}`, 'bad');
  }
  if (unreached.length === 0) {
    toast(text, 'good');
    return;
  }
  const delay = 'They continue as before until they reconnect.';
  toast(
    `Not in effect on these nodes: ${unreached.join(', ')}. ${delay} On the nodes that were reached: ${text}`,
    'bad',
  );
}

/**
 * Describes the error of an action, and asks the user to sign in if that is its cause.
 * @param {string} failed says that the action has not happened
 * @param {unknown} error
 */
export function explainFailure(failed, error) {
  if (error instanceof api.UnknownResult) {
    return `The result is unknown: ${error.message}. Check whether the action took effect before you try again.`;
  }
  if (error instanceof api.SignInError) {
    store.refresh(); // which shows the banner
  } else if (error instanceof api.APIError && error.status === 401 && !(error instanceof api.LocalOnlyError)) {
    document.dispatchEvent(new CustomEvent('locked'));
  }
  return `${failed}: ${forPage(errorText(error), store.now())}`;
}

/**
 * Sends an action and reports its result. Then it refreshes all data, because an action can affect other jobs too.
 * @param {string} failed says that the action has not happened
 * @param {() => Promise<Result>} act
 * @returns {Promise<boolean>} whether the agent has accepted it
 */
export async function attempt(failed, act) {
  try {
    reportResult(await act());
    return true;
  } catch (error) {
    toast(explainFailure(failed, error), 'bad');
    return false;
  } finally {
    store.refresh();
  }
}
