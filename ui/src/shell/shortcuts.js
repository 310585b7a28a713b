// Keyboard shortcuts. Single keys are ignored in input fields and while a dialog or the menu is open.

import { openPalette } from './command-palette.js';

/** @param {Record<string, () => void>} keys by the name of the key */
export function startKeys(keys) {
  document.addEventListener('keydown', (event) => {
    if ((event.ctrlKey || event.metaKey) && !event.altKey && (event.key === 'k' || event.key === 'p')) {
      event.preventDefault();
      openPalette();
      return;
    }
    if (
      event.ctrlKey ||
      event.metaKey ||
      event.altKey ||
      event.defaultPrevented ||
      document.querySelector('dialog[open], .menu:popover-open')
    ) {
      return;
    }
    const target = /** @type {Element} */ (event.target);
    const typing = target.closest('input:not([type="checkbox"]), textarea, select, [contenteditable]');
    if (typing) {
      if (event.key === 'Escape' && typing instanceof HTMLElement) {
        typing.blur();
      }
      return;
    }
    // Buttons, links and scrollable regions handle these keys themselves.
    const own = target.closest('a, button, summary, [role="log"], [tabindex="0"]');
    if (
      own &&
      (event.key === 'Enter' || event.key === ' ' || (event.key.startsWith('Arrow') && !target.closest('.rows')))
    ) {
      return;
    }
    const act = Object.hasOwn(keys, event.key) ? keys[event.key] : undefined;
    if (act) {
      event.preventDefault();
      // Holding a key may move through the list, but must not open many dialogs.
      if (!event.repeat || event.key !== 'r') {
        act();
      }
    }
  });
}
