// Pauses jobs on all nodes, now or later, and ends pauses: one job, those whose names match a pattern, or all.

import * as actions from './actions.js';
import { segments } from '../routing/fragments.js';
import { actionButton, button, h, isolated, redraw, setText } from '../lib/dom.js';
import { count, when } from '../lib/format.js';
import { mark } from '../health/status-icons.js';
import { matches } from '../lib/name-patterns.js';
import { askSilence, beyondToken, noteAndAuthor, silenceItem } from './silences.js';
import { drawPlanned, periodsAhead } from './planned-list.js';
import { immediateEffect, pauseCommand, PlannedEffect } from './pause-preview.js';
import { split } from '../api/qualified-names.js';
import { confirmed } from '../widgets/dialog.js';
import { store } from '../state/store.js';
import { foldedJobs, pausedWords, pauses } from '../health/summary.js';

const hour = 3600;

/** The end of a pause in seconds from its start. @type {[string, (start: Date) => number][]} */
const ends = [
  ['30 minutes', () => hour / 2],
  ['2 hours', () => 2 * hour],
  ['8 hours', () => 8 * hour],
  [
    'Until 08:00 on the next day',
    (start) =>
      (new Date(start.getFullYear(), start.getMonth(), start.getDate() + 1, 8).getTime() - start.getTime()) / 1000,
  ],
  ['7 days', () => 7 * 24 * hour],
];

/** Says which pause a new one replaces. @param {{until?: string|null, note?: string|null, by?: string|null}} pause */
const replacement = (pause) =>
  `This replaces the existing pause${pause.until ? ` until ${when(pause.until, store.now())}` : ''}. ${noteAndAuthor(pause)}`;

class MaintenancePage extends HTMLElement {
  #head = h('h1', { tabindex: '-1' }, 'Pause for maintenance');
  #list = h('ul', { class: 'paused', 'data-testid': 'pauses' });
  #silences = h('ul', { class: 'paused', 'data-testid': 'silences' });
  #which = h('input', {
    name: 'which',

    required: true,
    maxlength: 256,
    autocomplete: 'off',
    spellcheck: 'false',
    list: 'job-names',
    'data-testid': 'pause-which',
  });
  #names = h('datalist', { id: 'job-names' });
  #everyHost = h('input', { type: 'checkbox', 'data-testid': 'pause-every-host' });
  #everyHostLabel = h(
    'label',
    { class: 'check', hidden: true },
    this.#everyHost,
    'Pause the jobs with this name on all hosts',
  );
  #planned = h('div', { class: 'planned', 'data-testid': 'planned' });
  #plannedEffect = new PlannedEffect(
    () => !this.hidden && this.#isPlanned,
    () => this.#draw(),
  );
  #starts = h(
    'select',
    { name: 'start', 'data-testid': 'pause-start' },
    h('option', { value: 'now' }, 'Now'),
    h('option', { value: 'later' }, 'Later …'),
  );
  #from = h('input', {
    type: 'datetime-local',
    'aria-label': 'Start of the pause',
    hidden: true,
    'data-testid': 'pause-from',
  });
  #ends = h(
    'select',
    { name: 'end', 'data-testid': 'pause-length' },
    ...ends.map(([label], i) => h('option', { value: i, selected: i === 1 }, label)),
    h('option', { value: 'until' }, 'Until …'),
  );
  #until = h('input', {
    type: 'datetime-local',
    'aria-label': 'End of the pause',
    hidden: true,
    'data-testid': 'pause-until',
  });
  #note = h('input', {
    name: 'note',
    maxlength: 500,
    autocomplete: 'off',
    placeholder: 'New disks',
    'data-testid': 'pause-note',
  });
  #send = h('button', { type: 'submit', class: 'primary', 'data-testid': 'pause-submit' });
  #preview = h('div', { class: 'preview', 'aria-live': 'polite' });
  #isSending = false;

  connectedCallback() {
    this.dataset['testid'] = 'maintenance';
    const form = h(
      'form',
      { oninput: () => this.#draw() },
      h(
        'label',
        {},
        'Jobs',
        this.#which,
        h('span', { class: 'dim' }, 'Enter a name, a pattern such as backup-*, or * for all jobs.'),
      ),
      this.#names,
      this.#everyHostLabel,
      h('label', {}, 'Start', this.#starts),
      this.#from,
      h('label', {}, 'Duration', this.#ends),
      this.#until,
      h('label', {}, 'Reason', this.#note, h('span', { class: 'dim' }, 'Shown next to each paused job.')),
      h('div', { class: 'acts' }, this.#send),
    );
    form.addEventListener('submit', (event) => {
      event.preventDefault();
      void this.#submit();
    });
    this.#send.addEventListener('click', (event) => event.detail > 1 && event.preventDefault());
    this.append(
      this.#head,
      h(
        'p',
        { class: 'lead' },
        'A pause applies wherever the job runs, and ends automatically. Firings that it skips are not run later.',
      ),
      h(
        'p',
        { class: 'remark' },
        'A pause does not stop alerts about hosts, or reminders of open problems. To stop those, silence the jobs or the host. ',
        button('Silence', () => askSilence(this.#which.value.trim()), {
          class: 'small operates',
          'data-testid': 'silence-button',
        }),
      ),
      this.#list,
      this.#silences,
      this.#planned,
      h('p', { class: 'remark cannot-operate' }, 'Pausing and resuming need a token with the scope "operate".'),
      h('div', { class: 'halves operates' }, form, this.#preview),
    );
    document.addEventListener('route', () => this.#read());
    store.on('jobs', () => this.#draw());
    store.on('tick', () => this.#draw());
    store.on('cluster', () => this.#draw());
    this.#read();
  }

  /** Reads the job from the URL fragment. */
  #read() {
    const [view, job] = segments();
    if (view === 'pause') {
      this.#which.value = job ?? '';
      this.#starts.value = 'now';
      this.#everyHost.checked = false;
      this.#draw();
    }
  }

  /** @returns {{job?: string, match?: string}} */
  #chosen() {
    const text = this.#which.value.trim();
    if (this.#hasNamesakes() && this.#everyHost.checked) {
      return { match: split(text).name };
    }
    return store.entries.has(text) ? { job: text } : { match: text };
  }

  /** Whether the form names the job of one host, and a job of a different host has the same name. */
  #hasNamesakes() {
    const job = store.entries.get(this.#which.value.trim())?.job;
    const { name } = split(job?.name ?? '');
    return (
      job?.host !== undefined &&
      (store.groups.has(name) || store.list().some((other) => other.job !== job && split(other.job.name).name === name))
    );
  }

  get #isPlanned() {
    return this.#starts.value === 'later';
  }

  /** When the pause begins, in milliseconds. NaN until the user has entered the time. */
  #start() {
    return this.#isPlanned ? Date.parse(this.#from.value) : store.now();
  }

  /** When the pause ends, in milliseconds. NaN until the user has entered the time. @param {number} start */
  #end(start) {
    const date = new Date(start);
    const preset = ends[Number(this.#ends.value)]?.[1](date);
    return preset === undefined ? Date.parse(this.#until.value) : date.getTime() + Math.round(1000 * preset);
  }

  /** Why the pause in the form cannot be made, or ''. */
  #obstacle() {
    const [{ job, match }, start] = [this.#chosen(), this.#start()];
    if (match !== '' && !store.mayOperateOn(job ?? match)) {
      return beyondToken();
    }
    if (this.#isPlanned && job !== undefined && this.#hasNamesakes()) {
      return 'A planned pause covers the jobs with this name on all hosts. Select all hosts, or start the pause now.';
    }
    if (this.#isPlanned && !(start > store.now())) {
      return 'Enter a start in the future.';
    }
    return this.#end(start) > start ? '' : `Enter an end ${this.#isPlanned ? 'after the start' : 'in the future'}.`;
  }

  /** The pause that the new one would replace, if any. */
  #replaced() {
    const { job, match } = this.#chosen();
    if (this.#isPlanned) {
      const isSame = (/** @type {import('../api/types.js').PlannedPeriod} */ period) =>
        period.kind === 'pause' && period.match === match && !period.labels && period.job === (job && split(job).name);
      return periodsAhead().find((period) => isSame(period) && Date.parse(period.from) === this.#start());
    }
    const isOfHost = store.entries.get(job ?? '')?.job.host !== undefined;
    return pauses().find(
      (held) => held.job === job && held.match === match && Boolean(held.pause.everywhere) !== isOfHost,
    )?.pause;
  }

  async #submit() {
    if (this.#isSending || this.#obstacle()) {
      return;
    }
    this.#isSending = true;
    const replaced = this.#replaced();
    const isWanted =
      !replaced ||
      (await confirmed('Replace the pause?', 'replace-dialog', [h('p', {}, replacement(replaced))], 'Replace'));
    if (isWanted && (await this.#request())) {
      this.#note.value = '';
    }
    this.#isSending = false;
    this.#draw();
  }

  #request() {
    const [which, start, note] = [this.#chosen(), this.#start(), this.#note.value.trim()];
    const [from, until] = [new Date(start).toISOString(), new Date(this.#end(start)).toISOString()];
    if (!this.#isPlanned) {
      return actions.pause(which, until, note);
    }
    return actions.plan({
      kind: 'pause',
      match: which.match,
      job: which.job && split(which.job).name,
      from,
      until,
      note,
    });
  }

  #draw() {
    if (this.hidden) {
      return;
    }
    const { job, match } = this.#chosen();
    const [now, start, obstacle, replaced] = [store.now(), this.#start(), this.#obstacle(), this.#replaced()];
    const draft = {
      job,
      match,
      isPlanned: this.#isPlanned,
      start,
      end: this.#end(start),
      note: this.#note.value.trim(),
    };
    const period = `${draft.isPlanned ? `from ${when(start, now)} ` : ''}until ${when(draft.end, now)}`;
    const chosen =
      job === undefined
        ? foldedJobs().filter((entry) => matches(match ?? '', split(entry.job.name).name))
        : store.list().filter((entry) => entry.job.name === job);
    setText(this.#send, match === '' || obstacle ? 'Pause' : `Pause ${job ?? count(chosen.length, 'job')} ${period}`);
    this.#send.disabled = chosen.length === 0 || obstacle !== '';
    this.#everyHostLabel.hidden = !this.#hasNamesakes();
    this.#from.hidden = !this.#isPlanned;
    this.#until.hidden = this.#ends.value !== 'until';
    const held = pauses();
    // Replacing an element while it is pressed would lose the click.
    if (this.matches(':active')) {
      return;
    }
    const names = [...store.entries.keys()].slice(0, 1000);
    redraw(this.#names, names, () => names.map((value) => h('option', { value })));
    redraw(this.#list, held, () => held.map((pause) => pauseItem(pause, now)));
    redraw(this.#silences, store.silences, () => store.silences.map((one) => silenceItem(one, actions.unsilence)));
    drawPlanned(this.#planned);
    const heading = h('h2', {}, 'What this does');
    if (chosen.length === 0 || obstacle) {
      const absence =
        match === '' ? 'Enter a job or a pattern to see which firings the pause would skip.' : 'No job matches.';
      redraw(this.#preview, obstacle || absence, () => [
        heading,
        h('p', { class: obstacle && 'is-warning' }, obstacle || absence),
      ]);
      return;
    }
    const content = [
      heading,
      replaced && h('p', { class: 'remark' }, replacement(replaced)),
      ...(draft.isPlanned ? this.#plannedEffect.of(draft, chosen) : immediateEffect(draft, chosen)),
      h('h2', {}, 'On the command line'),
      h('code', { class: 'command' }, pauseCommand(draft)),
    ];
    redraw(this.#preview, h('div', {}, ...content).textContent, () => content);
  }
}

/** @param {ReturnType<typeof pauses>[number]} held @param {number} now */
function pauseItem(held, now) {
  const { pause, match, job = '' } = held;
  return h(
    'li',
    {},
    mark('paused', true),
    h(
      'span',
      {},
      isolated(pausedWords(held), 'name'),
      pause.until && ` until ${when(pause.until, now)}`,
      h('div', { class: 'dim' }, noteAndAuthor(pause)),
    ),
    store.mayOperateOn(pause.match ?? job) &&
      actionButton(
        'Resume',
        () => void actions.resume(match === undefined ? { job } : { match: pause.match, labels: pause.labels }),
      ),
  );
}

customElements.define('maintenance-page', MaintenancePage);
