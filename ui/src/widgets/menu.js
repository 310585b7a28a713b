// A button that opens a list of links and buttons. The browser closes the list on Escape or on a click outside it.

import { h } from '../lib/dom.js';

// In pixels.
const screenMargin = 8;

/**
 * @param {string} id of the list
 * @param {string} label of the button
 * @param {...HTMLElement} items
 * @returns {HTMLElement[]} the button and the list
 */
export function menu(id, label, ...items) {
  const opener = h('button', { type: 'button', popovertarget: id, 'data-testid': `${id}-button` }, label);
  const list = h('div', { id, class: 'menu', popover: 'auto' }, ...items);
  const place = () => {
    const { bottom, right } = opener.getBoundingClientRect();
    list.style.top = `${bottom + scrollY}px`;
    // The list ends below the end of the button, unless it would leave the screen on the left.
    const room = document.documentElement.clientWidth;
    list.style.right = `min(${room - right}px, ${room - screenMargin}px - var(--width))`;
  };
  list.addEventListener('beforetoggle', place);
  addEventListener('resize', place);
  // The list closes before an item acts, so that a dialog returns the focus to the button.
  list.addEventListener('click', () => list.hidePopover(), { capture: true });
  return [opener, list];
}
