// Carries out the actions of offers.js. Each of them asks first, and names what it acts on.

/** @import {Offer} from './offers.js' */
import { askDrop, askRun, askStop } from './actions.js';
import { askGiveUp } from './give-up.js';
import { decisions } from './offers.js';
import { askDismiss, askRepair } from './repair-dialogs.js';
import { askDecision, askRerun, askRetry, askRound } from '../chains/round-dialogs.js';
import { store } from '../state/store.js';
import { actionButton } from '../lib/dom.js';

/** Whether a question is being loaded. Its dialog is modal, so it keeps out other actions once it is open. */
let isLoading = false;

/** @param {Offer} offer @returns {Promise<void>|undefined} */
function question(offer) {
  switch (offer.kind) {
    case 'decide':
      return askDecision(offer);
    case 'retry':
      return askRetry(offer);
    case 'rerun':
      return askRerun(offer);
    case 'repair':
      return askRepair(offer, question);
    case 'dismiss':
      return askDismiss(offer);
    case 'give-up':
      return askGiveUp(offer);
    case 'round':
      return askRound(offer);
    case 'stop':
      return void askStop(offer);
    case 'drop':
      return void askDrop(offer);
    default:
      return void askRun(offer);
  }
}

/** @param {Offer} offer */
export function perform(offer) {
  if (!isLoading && !document.querySelector('dialog[open]')) {
    isLoading = true;
    void Promise.resolve(question(offer)).finally(() => {
      isLoading = false;
    });
  }
}

/**
 * @param {Offer} offer
 * @param {string} [look] CSS classes
 */
export function offerButton(offer, look = '') {
  const rejects = offer.kind === 'decide' && offer.verb === 'Reject';
  const emphasis = look.includes('plain') ? '' : rejects ? 'danger' : 'primary';
  return actionButton(offer.label, () => perform(offer), {
    class: `${offer.kind === 'decide' ? 'approves' : 'operates'} ${emphasis} ${look}`,
    hidden: offer.kind !== 'decide' && !store.mayOperateOn(offer.job),
    'aria-label': `${offer.label}: ${offer.job}`,
  });
}

/** The small buttons that approve or reject a round. @param {string} job @param {string} round */
export const decisionButtons = (job, round) => decisions(job, round).map((offer) => offerButton(offer, 'small'));
