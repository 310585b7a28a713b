// Ignores clicks on elements that have just moved, which could otherwise hit another job's button.

import { toast } from './toasts.js';

/** Human reaction time in milliseconds. */
export const reactionTime = 400;

/**
 * Cancels a pointer click on an element that has just moved. Keyboard activation is allowed,
 * because the focus moves with the element.
 * @param {MouseEvent} event in the capture phase
 * @param {number} movedAt on the clock of event.timeStamp
 */
export function ignoreClickAfterMove(event, movedAt) {
  if (event.detail > 0 && event.timeStamp - movedAt < reactionTime) {
    event.preventDefault();
    event.stopPropagation();
    toast('The page has just moved, so nothing was done. Click again.');
  }
}
