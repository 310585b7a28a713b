// The buttons that approve or reject a round, wherever a waiting approval is shown.

import { openLoaded } from '../actions/actions.js';
import { button } from '../lib/dom.js';

/**
 * @param {string} job
 * @param {string} round
 * @param {string} [size] a CSS class
 */
export function decisionButtons(job, round, size = '') {
  const make = (/** @type {'Approve'|'Reject'} */ verb, /** @type {string} */ look) =>
    button(verb, () => openLoaded(({ askDecision }) => void askDecision(job, round, verb)), {
      class: `approves ${look} ${size}`,
      'aria-label': `${verb}: ${job}`,
    });
  return [make('Approve', 'primary'), make('Reject', 'danger')];
}
