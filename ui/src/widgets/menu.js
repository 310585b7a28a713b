// A button that opens a list of links and buttons. The browser closes the list on Escape or on a click outside it.

import { h } from '../lib/dom.js';

/**
 * @param {...HTMLElement} items
 * @returns {HTMLElement[]} the button and the list
 */
export function menu(...items) {
  const opener = h('button', { type: 'button', popovertarget: 'menu', 'data-testid': 'menu-button' }, 'Menu');
  const list = h('div', { id: 'menu', popover: 'auto' }, ...items);
  const place = () => {
    const { bottom, right } = opener.getBoundingClientRect();
    list.style.top = `${bottom + scrollY}px`;
    list.style.right = `${document.documentElement.clientWidth - right}px`;
  };
  list.addEventListener('beforetoggle', place);
  addEventListener('resize', place);
  // The list closes before an item acts, so that a dialog returns the focus to the button.
  list.addEventListener('click', () => list.hidePopover(), { capture: true });
  return [opener, list];
}
