// A command that the user can copy into a terminal.

import { copy } from './actions.js';
import { button, h, isolated } from '../lib/dom.js';

/** @param {string} command @param {...import('../lib/dom.js').Child} more further buttons */
export const commandLine = (command, ...more) =>
  h(
    'div',
    { class: 'plan-command' },
    h('code', { class: 'command' }, isolated(command)),
    button('Copy', () => void copy(command, 'the command'), { 'aria-label': `Copy ${command}` }),
    ...more,
  );
