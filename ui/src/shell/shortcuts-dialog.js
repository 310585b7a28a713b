// The list of keyboard shortcuts.

import { open } from '../widgets/dialog.js';
import { h } from '../lib/dom.js';

/** @type {[string, [string, string][]][]} */
const groups = [
  [
    'Everywhere',
    [
      ['Ctrl-K  Ctrl-P', 'command palette'],
      ['/', 'search the jobs'],
      ['g', 'refresh'],

      ['w', 'wallboard'],
      ['s', 'try a schedule'],
      ['t', 'next theme'],
      ['?', 'this help'],
      ['Esc', 'close or go back'],
    ],
  ],
  [
    'Pages',
    [
      ['1', 'jobs'],
      ['2', 'nodes'],
      ['3', 'pause for maintenance'],
      ['4  i', 'timeline of runs'],
      ['5', 'chains'],
      ['6', 'action log'],
      ['7', 'runs'],
    ],
  ],
  [
    'Selected job',
    [
      ['j  ↓   k  ↑', 'next, previous'],
      ['Enter', 'open'],
      ['r', 'run now'],
      ['x', 'stop'],
      ['p', 'pause or resume'],
      ['a', 'silence its problems'],
      ['c', 'copy its command'],
    ],
  ],
  [
    'In the output',
    [
      ['Enter  Shift-Enter', 'next, previous match'],
      ['End', 'follow'],
    ],
  ],
];

const operates = ['r', 'x', 'p'];

export function openHelp() {
  if (document.querySelector('[data-testid="help-sheet"]')) {
    return;
  }
  open('Keyboard shortcuts', 'help-sheet', [
    h(
      'div',
      { class: 'key-groups' },
      ...groups.map(([title, keys]) =>
        h(
          'section',
          {},
          h('h3', {}, title),
          h(
            'dl',
            { class: 'keys' },
            ...keys.flatMap(([key, what]) => [
              h(
                'dt',
                { class: operates.includes(key) && 'operates' },
                ...key.split(/\s+/).flatMap((k, i) => [i > 0 ? ' ' : null, h('kbd', {}, k)]),
              ),
              h('dd', { class: operates.includes(key) && 'operates' }, what),
            ]),
          ),
        ),
      ),
    ),
  ]);
}
