// Short messages with the result of an action.

import { h } from '../lib/dom.js';

const duration = 5000;
const errorDuration = 12_000;
const limit = 4;

class ToastList extends HTMLElement {
  connectedCallback() {
    this.popover = 'manual';
  }
}
customElements.define('toast-list', ToastList);

/**
 * @param {string} text
 * @param {'good'|'bad'|''} [kind]
 */
export function toast(text, kind = '') {
  const list = document.querySelector('toast-list');
  const note = h('div', { class: `toast ${kind}`, 'data-testid': 'toast', dir: 'auto', text });
  while (list && list.childElementCount >= limit) {
    list.firstElementChild?.remove();
  }
  list?.append(note);
  // Reopening the popover puts it above any open dialog.
  if (list instanceof ToastList) {
    list.hidePopover();
    list.showPopover();
  }
  note.addEventListener('click', () => note.remove());
  setTimeout(() => note.remove(), kind === 'bad' ? errorDuration : duration);
}
