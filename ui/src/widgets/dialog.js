// Modal dialogs. The native element traps and restores the focus.

import { button, h, isolated } from '../lib/dom.js';

/** @import {Child} from '../lib/dom.js' */

/**
 * Opens a dialog with a form.
 * @param {string} title
 * @param {string} testid
 * @param {Child[]} content
 * @param {string} [submit] label of the submit button; without one there is only Close
 * @param {() => boolean} [act] called on submit; false keeps the dialog open
 * @returns {HTMLDialogElement}
 */
export function open(title, testid, content, submit, act) {
  const id = `${testid}-title`;
  const dialog = h('dialog', { 'aria-labelledby': id, 'data-testid': testid });
  const form = h(
    'form',
    { method: 'dialog' },
    h('h2', { id }, isolated(title)),
    ...content,
    h(
      'div',
      { class: 'acts' },
      button(submit ? 'Cancel' : 'Close', () => dialog.close(), {}),
      submit ? h('button', { class: 'primary', type: 'submit' }, submit) : null,
    ),
  );
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    if (act?.() ?? true) {
      dialog.close();
    }
  });
  // The second half of a double click must neither confirm nor close a dialog that the first half has opened.
  dialog.addEventListener(
    'click',
    (event) => {
      const isControl = event.target === dialog || /** @type {Element} */ (event.target).closest('form > .acts');
      if (event.detail > 1 && isControl) {
        event.preventDefault();
        event.stopImmediatePropagation();
      }
    },
    { capture: true },
  );
  closeOnBackdrop(dialog);
  dialog.addEventListener('close', () => dialog.remove());
  dialog.append(form);
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** Lets a click on the backdrop close a dialog. A selection of text that only ends there is not such a click. @param {HTMLDialogElement} dialog */
export function closeOnBackdrop(dialog) {
  let beganOutside = false;
  dialog.addEventListener('pointerdown', (event) => {
    beganOutside = event.target === dialog;
  });
  dialog.addEventListener('click', (event) => beganOutside && event.target === dialog && dialog.close());
}

/**
 * Asks for a confirmation. The parameters are those of open.
 * @param {string} title
 * @param {string} testid
 * @param {Child[]} content
 * @param {string} submit
 * @returns {Promise<boolean>}
 */
export const confirmed = (title, testid, content, submit) =>
  new Promise((resolve) => {
    open(title, testid, content, submit, () => {
      resolve(true);
      return true;
    }).addEventListener('close', () => resolve(false));
  });
