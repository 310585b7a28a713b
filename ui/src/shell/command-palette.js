// The command palette.

import * as actions from '../actions/actions.js';
import { extraRun, stopRun } from '../actions/offers.js';
import { perform } from '../actions/perform.js';
import { commandText, when } from '../lib/format.js';
import { jobAddress } from '../routing/fragments.js';
import { h, isolated, replace, setAttribute } from '../lib/dom.js';
import { activeRuns, anyPause, healths, isApproval } from '../health/job-health.js';
import { openHelp } from './shortcuts-dialog.js';
import { openLater } from '../widgets/later-dialogs.js';
import { pref, setPref } from '../state/preferences.js';
import { openSettings } from './settings-dialog.js';
import { askSilence, showSilences } from '../actions/silences.js';
import { themes } from './theme.js';
import { store } from '../state/store.js';
import { closeOnBackdrop } from '../widgets/dialog.js';
import { qualify } from '../api/qualified-names.js';

/** @typedef {{label: string, hint: string, job?: string, former?: string[], operates?: boolean, act: () => void}} Command */

const limit = 30;

/** The address, the key and the name of each view. */
const views = [
  ['jobs', '1', 'jobs'],
  ['runs', '7', 'runs'],
  ['runs/summary', '', 'slowest jobs'],
  ['chains', '5', 'chains'],
  ['nodes', '2', 'nodes'],
  ['actions', '6', 'action log'],
  ['pause', '3', 'maintenance: pause jobs'],
  ['runs/timeline', '4', 'timeline of runs'],
  ['upcoming', '', 'upcoming firings and calendar'],
  ['tv', 'w', 'wallboard'],
];

/**
 * Scores a fuzzy match: higher is better, -1 is no match. Letters must occur in order; word starts
 * and adjacent letters score more.
 * @param {string} typed lower case
 * @param {string} text
 */
function fit(typed, text) {
  const lower = text.toLowerCase();
  let score = 0;
  let at = -1;
  for (const letter of typed) {
    if (letter === ' ') {
      continue;
    }
    const found = lower.indexOf(letter, at + 1);
    if (found < 0) {
      return -1;
    }
    score += found === at + 1 ? 5 : 1;
    score += found === 0 || /[\s\-_./:]/.test(lower[found - 1] ?? '') ? 4 : 0;
    score -= Math.min(found - at, 10) / 20;
    at = found;
  }
  return Math.max(0, score + (lower.includes(typed) ? 20 : 0) - lower.length / 100);
}

/**
 * Ranks "Open" above other actions on a job, unless the action was typed.
 * @param {string} typed
 * @param {Command} command
 */
function rank(typed, { label, job, former = [] }) {
  const whole = fit(typed, `${label} ${job ?? ''}`);
  const name = job === undefined || label !== 'Open' ? -1 : Math.max(...[job, ...former].map((one) => fit(typed, one)));
  return Math.max(whole, name < 0 ? -1 : name + 30);
}

/** @param {(entry: import('../state/store.js').Entry) => boolean} fits */
const named = (fits) =>
  store
    .list()
    .filter(fits)
    .map((entry) => entry.job.name);

/** @returns {Command[]} */
function commands() {
  const go = (/** @type {string} */ hash) => {
    location.hash = hash;
  };
  return [
    { label: 'Refresh', hint: 'g', act: () => store.refresh() },
    ...(store.may('reload')
      ? [{ label: "Reload the agent's configuration", hint: '', act: () => void actions.reload() }]
      : []),
    {
      label: pref('density') === 'compact' ? 'Comfortable rows' : 'Compact rows',
      hint: '',
      act: () => setPref('density', pref('density') === 'compact' ? 'comfortable' : 'compact'),
    },
    ...themes.map(([theme, label]) => ({ label: `Theme: ${label}`, hint: 't', act: () => setPref('theme', theme) })),
    ...views.map(([view, hint, name]) => ({ label: `Go to ${name}`, hint, act: () => go(`#${view}`) })),
    { label: 'Try a schedule', hint: 's', act: () => go('#sandbox') },
    { label: 'Show the silences', hint: '', act: showSilences },
    { label: 'Settings', hint: '', act: openSettings },
    { label: 'Keyboard shortcuts', hint: '?', act: openHelp },
    ...[
      { what: 'failing', names: named((entry) => entry.failing) },
      { what: 'running', names: named((entry) => entry.job.running) },
    ]
      .filter(({ names }) => names.length > 0)
      .flatMap(({ what, names }) => [
        { label: `Tail the ${what} jobs`, hint: `${names.length}`, act: () => openLater('tail', names) },
        {
          label: `Start or stop the ${what} jobs …`,
          hint: `${names.length}`,
          operates: true,
          act: () => openLater('bulk', names),
        },
      ]),
  ];
}

/** @returns {Command[]} */
function jobCommands() {
  return store.list().flatMap(({ job, health }) => {
    const { name, former_names: former } = job;
    const go = (/** @type {string} */ part) => () => {
      location.hash = jobAddress(name, part);
    };
    /** @type {Command[]} */
    const list = [
      {
        label: 'Open',
        hint: healths[health] + (former ? `, formerly ${former[0]}` : ''),
        job: name,
        former,
        act: go(''),
      },
    ];
    if (job.enabled && !isApproval(job)) {
      list.push({ label: 'Run', hint: '', job: name, operates: true, act: () => perform(extraRun(name)) });
    }
    const starts = job.running && activeRuns(job).length === 0;
    for (const run of starts ? [undefined] : activeRuns(job)) {
      const hint = run ? `${when(run.started_at, store.now(), true)} on ${run.node}` : '';
      list.push({ label: 'Stop', hint, job: name, operates: true, act: () => perform(stopRun(name, run)) });
    }
    if (actions.mayResume(job)) {
      list.push({
        label: 'Resume',
        hint: '',
        job: name,
        operates: true,
        act: () => void actions.resume({ job: name }),
      });
    } else if (job.enabled && !anyPause(job)) {
      list.push({
        label: 'Pause',
        hint: '',
        job: name,
        operates: true,
        act: () => {
          location.hash = `#pause/${encodeURIComponent(name)}`;
        },
      });
    }
    list.push(
      { label: 'Silence', hint: '', job: name, operates: true, act: () => askSilence(name) },
      { label: 'Firings of', hint: '', job: name, act: go('firings') },
      { label: 'Schedule of', hint: '', job: name, act: go('schedule') },
      {
        label: 'Copy the command of',
        hint: '',
        job: name,
        act: () => void actions.copy(commandText(job), 'the command'),
      },
    );
    return list;
  });
}

/** The commands that open the jobs of groups which have no entry. @returns {Command[]} */
function groupCommands() {
  return [...store.groups.values()]
    .flatMap(({ name, hosts }) => hosts.map((host) => qualify(name, host)))
    .filter((job) => store.omits(job))
    .map((job) => ({
      label: 'Open',
      hint: '',
      job,
      act: () => {
        location.hash = jobAddress(job);
      },
    }));
}

export function openPalette() {
  if (document.querySelector('[data-testid="palette"][open]')) {
    return;
  }
  const all = [...commands(), ...jobCommands(), ...groupCommands()].filter(
    ({ operates, job }) => !operates || (job ? store.mayOperateOn(job) : store.may('operate')),
  );
  const input = h('input', {
    type: 'text',
    placeholder: 'Type a command or a job',
    'aria-label': 'Command',
    autocomplete: 'off',
    spellcheck: 'false',
    autofocus: true,
    role: 'combobox',
    'aria-expanded': 'true',
    'aria-controls': 'palette-list',
    'data-testid': 'palette-input',
  });
  const list = h('ul', { id: 'palette-list', role: 'listbox', 'aria-label': 'Commands' });
  const dialog = h(
    'dialog',
    { class: 'palette', 'aria-label': 'Command palette', 'data-testid': 'palette' },
    input,
    list,
  );
  /** @type {Command[]} */
  let found = [];
  let at = 0;

  const mark = () => {
    [...list.children].forEach((item, i) => setAttribute(item, 'aria-selected', i === at));
    setAttribute(input, 'aria-activedescendant', found.length > 0 ? `command-${at}` : undefined);
    list.children[at]?.scrollIntoView({ block: 'nearest' });
  };
  const search = () => {
    const text = input.value.trim().toLowerCase();
    found =
      text === ''
        ? all.slice(0, limit)
        : all
            .map((command) => ({ command, score: rank(text, command) }))
            .filter(({ score }) => score >= 0)
            .sort((a, b) => b.score - a.score)
            .slice(0, limit)
            .map(({ command }) => command);
    at = 0;
    replace(
      list,
      ...found.map((command, i) =>
        h(
          'li',
          { role: 'option', id: `command-${i}`, 'aria-selected': i === 0, 'data-i': i },
          h(
            'span',
            {},
            command.label,
            command.job === undefined ? null : ' ',
            command.job === undefined ? null : isolated(command.job, 'name'),
          ),
          h('span', { class: 'dim', text: command.hint }),
        ),
      ),
      found.length === 0
        ? h('li', { class: 'dim', role: 'option', 'aria-disabled': 'true', 'aria-selected': 'false' }, 'No matches.')
        : null,
    );
    mark();
  };
  const choose = () => {
    dialog.close();
    found[at]?.act();
  };
  input.addEventListener('input', search);
  dialog.addEventListener('keydown', (event) => {
    const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (by !== undefined && found.length > 0) {
      at = (at + by + found.length) % found.length;
      mark();
      event.preventDefault();
    } else if (event.key === 'Enter') {
      choose();
      event.preventDefault();
    }
  });
  list.addEventListener('click', (event) => {
    const item = /** @type {Element} */ (event.target).closest('[data-i]');
    if (item) {
      at = Number(item.getAttribute('data-i'));
      choose();
    }
  });
  closeOnBackdrop(dialog);
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  search();
  dialog.showModal();
}
