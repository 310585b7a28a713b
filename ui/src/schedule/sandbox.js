// The schedule sandbox. The agent evaluates the input as it is typed, and the dialog shows its
// description, next firings and warnings.

/** @import {Child, Props} from '../lib/dom.js' */
/** @import {Problem, SchedulePreview} from '../api/types.js' */
/** @import {ScheduleInput} from './sandbox-input.js' */
import * as actions from '../actions/actions.js';
import * as api from '../api/client.js';
import { open } from '../widgets/dialog.js';
import { button, h, isolated, replace, setAttribute } from '../lib/dom.js';
import { countDown, firingList } from './firing-list.js';
import { count, errorText } from '../lib/format.js';
import { pref, setPref } from '../state/preferences.js';
import { rare } from './warnings.js';
import { address, parseAddress, bothDays, keep, lines, local, marked, query, tried } from './sandbox-input.js';
import { describe } from './describe.js';
import { store } from '../state/store.js';

const shown = 12;
// Milliseconds between the last keystroke and the request.
const debounce = 250;
// How many of the jobs with the same schedule are named.
const maxNamed = 30;

const examples = [
  '*/15 * * * *',
  '30 6 * * mon-fri',
  '0 3 L * *',
  '0 9 * * mon#1',
  '@daily',
  '@every 90s',
  '*/10 * * * * * *',
];

/** Replaces the input of the open sandbox. @type {((trial: ScheduleInput) => void)|null} */
let current = null;

/**
 * Opens the sandbox with the input from the URL fragment.
 * @param {() => void} closed called when the user closes it
 */
export function openSandbox(closed) {
  const entered = parseAddress(location.hash);
  if (!entered) {
    return;
  }
  if (current) {
    current(entered);
    return;
  }
  new Sandbox(closed).begin(entered);
}

class Sandbox {
  #schedule = field({
    placeholder: '30 2 * * mon-fri',
    autofocus: true,
    maxlength: 4096,
    'aria-describedby': 'sandbox-verdict',
    'data-testid': 'sandbox-schedule',
  });
  #zone = field({ placeholder: 'UTC', list: 'sandbox-zones', maxlength: 100, 'data-testid': 'sandbox-zone' });
  #rule = h(
    'select',
    { 'data-testid': 'sandbox-rule', onchange: () => this.#changed() },
    h('option', { value: 'and' }, 'both must match'),
    h('option', { value: 'or' }, 'either is enough'),
  );
  #ruleLabel = h('label', { hidden: true }, 'Day of month and day of week', this.#rule);
  #verdict = h('p', { id: 'sandbox-verdict', class: 'verdict', role: 'status', 'data-testid': 'sandbox-verdict' });
  #notes = h('div', { class: 'part' });
  #firings = h('div', { class: 'part main' });
  #jobs = h('div', {});
  #tried = h('div', { class: 'chips', 'data-testid': 'sandbox-tried' });
  #copies = [
    button('Copy', () => this.#copy(this.#input().schedule, 'the schedule')),
    button('as YAML', () => this.#copy(lines(this.#input(), 'yaml'), 'the schedule as YAML'), {}),
    button('as HCL', () => this.#copy(lines(this.#input(), 'hcl'), 'the schedule as HCL'), {}),
    button('as a link', () => this.#copy(location.href, 'the link'), {}),
  ];
  #asked = 0;
  #timer = 0;
  #listeners = new AbortController();
  /** The preview of the current input. @type {SchedulePreview|null} */
  #answer = null;
  /** The displayed data other than the firings, as JSON. */
  #shown = '';
  /** Whether to save the input once it is known to be valid. */
  #savePending = false;
  /** Navigates after the dialog has closed. */
  #leave;

  /** @param {() => void} closed */
  constructor(closed) {
    this.#leave = closed;
  }

  /** @param {ScheduleInput} entered */
  begin(entered) {
    for (const input of [this.#schedule, this.#zone]) {
      input.addEventListener('input', () => this.#changed());
      input.addEventListener('change', () => this.#remember());
    }
    const zones = ['UTC', local, ...Intl.supportedValuesOf('timeZone').filter((zone) => zone !== 'UTC')];
    const dialog = open('Try a schedule', 'sandbox', [
      h(
        'datalist',
        { id: 'sandbox-zones' },
        ...zones.map((zone) => h('option', { value: zone }, zone === local ? "the agent's machine" : null)),
      ),
      h(
        'div',
        { class: 'fields' },
        h('label', {}, 'Schedule', this.#schedule),
        h('label', {}, 'Time zone', this.#zone),
        this.#ruleLabel,
      ),
      this.#verdict,
      h('div', { class: 'copies', role: 'group', 'aria-label': 'Copy' }, ...this.#copies),
      h(
        'div',
        { class: 'result', 'data-testid': 'sandbox-result' },
        this.#notes,
        this.#firings,
        h('div', { class: 'part' }, this.#jobs, h('section', {}, h('h3', {}), this.#tried)),
      ),
    ]);
    setAttribute(dialog, 'class', 'sandbox');
    dialog.addEventListener('keydown', (event) => this.#pressed(event));
    const off = store.on('tick', () => this.#tick());
    addEventListener(
      'hashchange',
      () => {
        if (!parseAddress(location.hash)) {
          this.#leave = () => {
            /* the user has already navigated */
          };
          dialog.close();
        }
      },
      { signal: this.#listeners.signal },
    );
    dialog.addEventListener('close', () => {
      this.#remember();
      off();
      clearTimeout(this.#timer);
      this.#asked++;
      this.#listeners.abort();
      current = null;
      this.#leave();
    });
    // Close the dialog before navigating to a job.
    dialog.addEventListener('click', (event) => {
      const job = /** @type {Element} */ (event.target).closest('[data-open]')?.getAttribute('data-open');
      if (job !== null && job !== undefined) {
        this.#leave = () => {
          location.hash = `#job/${encodeURIComponent(job)}/schedule`;
        };
        dialog.close();
      }
    });
    current = (other) => this.#setInput(other);
    this.#setInput(entered);
  }

  /** @returns {ScheduleInput} */
  #input() {
    const schedule = this.#schedule.value.trim();
    return { schedule, zone: this.#zone.value.trim(), either: bothDays(schedule) && this.#rule.value === 'or' };
  }

  /** @param {ScheduleInput} entered */
  #setInput({ schedule, zone, either }) {
    this.#schedule.value = schedule;
    this.#zone.value = zone;
    this.#rule.value = either ? 'or' : 'and';
    this.#drawTried();
    this.#changed(0);
  }

  /** @param {KeyboardEvent} event */
  #pressed(event) {
    if (event.key === 'Enter' && event.target instanceof HTMLInputElement) {
      event.preventDefault();
      if (!this.#answer) {
        this.#changed(0);
      }
      this.#remember();
    }
  }

  /** Requests a preview after a delay. */
  #changed(wait = debounce) {
    const { schedule } = this.#input();
    this.#ruleLabel.hidden = !bothDays(schedule);
    this.#asked++;
    clearTimeout(this.#timer);
    this.#answer = null;
    this.#savePending = false;
    if (schedule === '') {
      this.#show(
        '',
        'Enter the minute, hour, day of month, month and day of week, or a macro such as @daily. A sixth field is the year. With seven fields, the first is the second.',
      );
      return;
    }
    this.#timer = setTimeout(() => void this.#fetchPreview(), wait);
  }

  async #fetchPreview() {
    const asked = ++this.#asked;
    const entered = this.#input();
    try {
      const answer = await api.preview(query(entered, shown));
      if (asked === this.#asked) {
        this.#showPreview(entered, answer);
      }
    } catch (error) {
      if (asked === this.#asked) {
        this.#showError(entered, error);
      }
    }
  }

  /** @param {ScheduleInput} entered @param {SchedulePreview} answer */
  #showPreview(entered, answer) {
    this.#answer = answer;
    if (this.#savePending) {
      this.#remember();
    }
    history.replaceState(null, '', location.pathname + location.search + address(entered));
    const zone = answer.timezone ?? local;
    const firings = h(
      'section',
      {},
      h('h3', {}, 'Next firings'),
      answer.firings.length > 0
        ? h(
            'div',
            { class: 'scroll', tabindex: '0', role: 'region', 'aria-label': 'Next firings' },
            firingList(answer.firings, zone, store.now()),
          )
        : h('p', { class: 'dim' }, entered.schedule === '@reboot' ? 'It runs once, when the agent starts.' : 'None.'),
    );
    const key = JSON.stringify([entered, answer.timezone, answer.warnings, answer.jobs]);
    if (key === this.#shown) {
      // Only the firings have changed. Keep the focus, and do not repeat the screen reader's
      // status.
      const focused = this.#firings.contains(document.activeElement);
      replace(this.#firings, firings);
      if (focused) {
        /** @type {HTMLElement|null} */ (firings.querySelector('[tabindex]'))?.focus({ preventScroll: true });
      }
      return;
    }
    const rareNote = rare(entered.schedule, entered.either);
    this.#show(
      'holds',
      describe(entered.schedule, zone, entered.either) || 'This schedule is valid.',
      [
        ...answer.warnings.map(({ message, hint }) =>
          h(
            'p',
            { class: 'remark' },
            sentence(message),
            hint ? h('span', { class: 'dim' }, ` ${sentence(hint)}`) : null,
          ),
        ),
        rareNote ? h('p', { class: 'remark', text: rareNote }) : null,
      ],
      [firings],
      [h('section', { 'data-testid': 'sandbox-jobs' }, h('h3', {}, 'Jobs with this schedule'), matchingJobs(answer))],
    );
    this.#shown = key;
  }

  /** @param {ScheduleInput} entered @param {unknown} error */
  #showError(entered, error) {
    if (error instanceof DOMException && error.name === 'AbortError') {
      void this.#fetchPreview(); // retry with the new token
      return;
    }
    const problems = error instanceof api.APIError ? error.problems : [];
    if (error instanceof api.APIError && error.status === 401) {
      document.dispatchEvent(new CustomEvent('locked'));
    }
    if (problems.length === 0) {
      this.#show('fails', errorText(error));
      return;
    }
    const first = problems.find(({ key }) => key === 'schedule');
    this.#show(
      'fails',
      first ? 'Invalid schedule.' : 'Invalid time zone.',
      [],
      problems.map((problem) => reason(entered, problem)),
    );
    setAttribute(this.#schedule, 'aria-invalid', first !== undefined);
    setAttribute(
      this.#zone,
      'aria-invalid',
      problems.some(({ key }) => key === 'timezone'),
    );
  }

  /**
   * @param {'holds'|'fails'|''} verdict
   * @param {string} words
   * @param {Child[]} [notes]
   * @param {Child[]} [firings] or the errors
   * @param {Child[]} [jobs]
   */
  #show(verdict, words, notes = [], firings = [], jobs = []) {
    this.#shown = '';
    setAttribute(this.#verdict, 'class', `verdict ${verdict}`);
    replace(
      this.#verdict,
      verdict ? h('span', { 'aria-hidden': 'true' }, verdict === 'holds' ? '✓ ' : '✗ ') : null,
      words,
    );
    this.#copies.forEach((copy) => setAttribute(copy, 'disabled', verdict !== 'holds'));
    setAttribute(this.#schedule, 'aria-invalid', null);
    setAttribute(this.#zone, 'aria-invalid', null);
    replace(this.#notes, ...notes);
    replace(this.#firings, ...firings);
    replace(this.#jobs, ...jobs);
  }

  #tick() {
    const now = store.now();
    countDown(this.#firings, now);
    const first = this.#answer?.firings[0];
    if (first && Date.parse(first.at) <= now) {
      this.#answer = null;
      void this.#fetchPreview();
    }
  }

  /** Adds the input to the recent schedules once it is known to be valid. */
  #remember() {
    this.#savePending = !this.#answer;
    if (this.#answer) {
      setPref('tried', keep(tried(pref('tried')), this.#input()));
      this.#drawTried();
    }
  }

  #drawTried() {
    const list = tried(pref('tried'));
    /** @type {HTMLElement} */ (this.#tried.previousElementSibling ?? this.#tried).textContent =
      list.length > 0 ? 'Recent' : 'Examples';
    const all =
      list.length > 0 ? list : examples.map((schedule) => ({ schedule, zone: this.#zone.value, either: false }));
    replace(
      this.#tried,
      ...all.map((entered) =>
        h(
          'button',
          {
            type: 'button',
            class: 'chip-button',
            onclick: () => {
              this.#setInput(entered);
              this.#schedule.focus();
            },
          },
          isolated(entered.schedule, 'mono'),
          ...[entered.zone, entered.either ? 'either day' : '']
            .filter(Boolean)
            .map((text) => h('span', { class: 'dim' }, ' ', isolated(text))),
        ),
      ),
    );
  }

  /** @param {string} text @param {string} what */
  #copy(text, what) {
    this.#remember();
    void actions.copy(text, what);
  }
}

/** @param {Props} props */
const field = (props) =>
  h('input', {
    type: 'text',
    class: 'mono',
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: 'false',
    ...props,
  });

/** Formats a lower-case message of the agent as a sentence. @param {string} text */
const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/[^.?]$/, '$&.')}`;

/**
 * Shows a problem and marks its position in the input.
 * @param {ScheduleInput} entered
 * @param {Problem} problem
 */
function reason(entered, problem) {
  const [before, part, behind] = marked(entered.schedule, problem.key === 'schedule' ? problem : { message: '' });
  return h(
    'div',
    { class: 'reason' },
    part ? h('p', { class: 'mono', dir: 'ltr' }, before, h('mark', {}, part), behind) : null,
    h('p', {}, sentence(problem.message.replace(/^the schedule .* cannot be read: /, ''))),
    problem.hint ? h('p', { class: 'dim' }, sentence(problem.hint)) : null,
  );
}

/** @param {SchedulePreview} answer */
function matchingJobs({ jobs, jobs_total: total }) {
  if (total === 0) {
    return h('p', { class: 'dim' }, 'No job has this schedule.');
  }
  const some = jobs.slice(0, maxNamed);
  return h(
    'div',
    { class: 'chips' },
    ...some.map((name) =>
      h(
        'button',
        { type: 'button', class: 'chip-button', 'data-open': name },
        isolated(name),
        store.entries.get(name)?.job.enabled === false ? h('span', { class: 'dim' }, ' disabled') : null,
      ),
    ),
    total > some.length ? h('span', { class: 'dim' }, `and ${count(total - some.length, 'more job')}`) : null,
  );
}
