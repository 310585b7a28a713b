// Shows the end of the output of one run, and follows it. The search and the download cover the whole output.

/** @import {LogLine} from '../api/types.js' */
import * as api from '../api/client.js';
import { pieces, plain } from './ansi.js';
import { button, download, h, setAttribute, setText } from '../lib/dom.js';
import { mayBacktrack } from './backtracking.js';
import { excerpt } from './excerpt.js';
import { readRun } from './follow-output.js';
import { activeRuns, featuredRun } from '../health/job-health.js';
import * as format from '../lib/format.js';
import { highlight } from '../lib/highlight.js';
import { pref, setPref } from '../state/preferences.js';
import { store } from '../state/store.js';
import { menu } from '../widgets/menu.js';
import { toast } from '../widgets/toasts.js';

const maxLines = 5000;
// How many lines are shown from the part of the output that is not loaded.
const excerptLines = 1000;
// Milliseconds between the last keystroke and a search in the whole output.
const debounce = 300;
// Lines are grouped in blocks. The browser skips off-screen blocks, and old lines are removed one
// block at a time.
const blockLines = 100;
const maxPattern = 200;
const maxSearched = 2000;

/** @typedef {{element: HTMLElement, text: string, number: number}} Shown */
/**
 * The result of a search in the whole output.
 * @typedef {{shown: Shown[], total: number, end: number, pattern: RegExp, matches: (line: string) => boolean}} Excerpt
 *   end: the number of the last line that was searched
 */

class LogView extends HTMLElement {
  static observedAttributes = ['job', 'run', 'search'];

  #job = '';
  /** The run whose output is shown, '' if the job has none. */
  #run = '';
  #asked = false;
  /** @type {Shown[]} */
  #lines = [];
  #number = 0;
  #dropped = 0;
  #lastID = '';
  #follow = true;
  /** @type {AbortController|null} */
  #reading = null;
  #ended = false;
  /** @type {[LogLine, number][]} lines that wait for the next frame */
  #waiting = [];
  /** Whether the stream has left out lines of the current run. */
  #skipped = false;
  /** @type {AbortController|null} while lines of the whole output are loaded or shown */
  #excerpting = null;
  /** @type {Excerpt|null} */
  #searchResult = null;
  /** @type {Shown[]} */
  #found = [];
  #at = -1;
  /** Whether the view must scroll to the first match, because a link has set the search. */
  #seeksMatch = false;

  #text = h('div', {
    class: 'lines',
    role: 'log',
    'aria-live': 'off',
    'aria-label': 'Output',
    tabindex: '0',
    'data-testid': 'log-lines',
  });
  #excerpt = h('div', {
    class: 'lines',
    role: 'group',
    'aria-label': 'Lines of the whole output',
    tabindex: '0',
    hidden: true,
    'data-testid': 'log-excerpt',
  });
  #cut = h('span', { class: 'dim' });
  #beginning = toggle('Show the beginning', `The first ${excerptLines} lines`, false, () => this.#searched());
  #note = h('div', { class: 'log-note dim', role: 'status', 'data-testid': 'log-note' });
  #uncaptured = h('p', { class: 'dim' });
  #search = h('input', {
    type: 'search',
    placeholder: 'Search',
    'aria-label': 'Search in the output',
    spellcheck: 'false',
    maxlength: maxPattern,
    'data-testid': 'log-search',
  });
  #regex = toggle('Regex', 'Search is a regular expression', false, () => this.#searched());
  #only = toggle('Matches only', 'Show only lines that match', false, () => this.#applyPrefs());
  #hits = h('span', { class: 'dim', role: 'status' });
  #followButton = toggle('Follow', 'Scroll to new lines', true, (on) => this.#setFollow(on));

  connectedCallback() {
    this.dataset['testid'] = 'log-view';
    const flag = (
      /** @type {'wrap'|'colours'|'stamps'} */ key,
      /** @type {string} */ label,
      /** @type {string} */ title,
    ) =>
      toggle(label, title, pref(key), (on) => {
        setPref(key, on);
        this.#applyPrefs();
      });
    this.append(
      h(
        'div',
        { class: 'log-tools', role: 'toolbar', 'aria-label': 'Output' },
        this.#search,
        this.#regex,
        this.#only,
        h('span', { class: 'gap' }),
        ...menu(
          'output-menu',
          'Options',
          this.#followButton,
          flag('wrap', 'Wrap', 'Break long lines'),
          flag('colours', 'Colours', 'Show the colours that the job prints'),
          flag('stamps', 'Times', 'Show when each line was printed'),
          h('hr'),
          button('Download', () => void this.#download(), { title: 'The whole output of the run' }),
          button('Clear', () => this.#clear()),
        ),
      ),
      h('p', { class: 'log-tools' }, this.#cut, this.#beginning, this.#hits),
      this.#excerpt,
      this.#text,
      this.#note,
      this.#uncaptured,
    );
    this.#search.addEventListener('input', () => {
      this.#current(-1);
      this.#searched();
    });
    this.#search.addEventListener('keydown', (event) => {
      if (event.key === 'Enter') {
        this.#next(event.shiftKey ? -1 : 1);
      }
    });
    this.#text.addEventListener(
      'scroll',
      () => {
        const below = this.#text.scrollHeight - this.#text.scrollTop - this.#text.clientHeight;
        if (this.#follow !== below < 30) {
          this.#setFollow(below < 30);
        }
      },
      { passive: true },
    );
    store.on('jobs', (changed) => {
      if (this.#job && (changed === null || changed.has(this.#job))) {
        this.#live();
      }
    });
    this.#applyPrefs();
  }

  /** Shows the output of the job, and of the run, that the attributes name. The default is the featured run. The attribute search fills in the search. */
  attributeChangedCallback() {
    if (!this.#asked) {
      this.#asked = true;
      queueMicrotask(() => {
        this.#asked = false;
        this.#begin();
      });
    }
  }

  #begin() {
    const job = this.getAttribute('job') ?? '';
    const entry = store.entries.get(job);
    const run = this.getAttribute('run') || (entry && featuredRun(entry.job)) || '';
    if (this.#job === job && this.#run === run && this.#reading) {
      return;
    }
    this.#reading?.abort();
    this.#reading = null;
    if (this.#job !== job) {
      this.#search.value = '';
    }
    if (this.#job !== job || this.#run !== run) {
      [this.#job, this.#run] = [job, run];
      this.#search.value = this.getAttribute('search') ?? this.#search.value;
      this.#seeksMatch = this.hasAttribute('search');
      this.#lastID = '';
      this.#empty();
    }
    if (job) {
      this.#setFollow(!this.hasAttribute('run') || this.#isRunning);
      this.#read();
      this.#live();
    }
  }

  get #isRunning() {
    const job = store.entries.get(this.#job)?.job;
    return job !== undefined && activeRuns(job).some((run) => run.run_id === this.#run);
  }

  #applyPrefs() {
    for (const { classList } of [this.#text, this.#excerpt]) {
      classList.toggle('wrap', pref('wrap'));
      classList.toggle('monochrome', !pref('colours'));
      classList.toggle('only', pressed(this.#only) && this.#search.value !== '');
    }
    this.#text.classList.toggle('stamped', pref('stamps'));
  }

  /** @param {string} text @param {string} [kind] */
  #setNote(text, kind = '') {
    this.#note.className = `log-note ${kind || 'dim'}`;
    setText(this.#note, text);
  }

  #read() {
    this.#reading = new AbortController();
    /** @type {import('./follow-output.js').Reader} */
    const reader = {
      signal: this.#reading.signal,
      open: () => {
        this.#ended = false;
        this.#setNote('');
        this.#live();
      },
      take: (lines, lastID) => this.#take(lines, lastID),
      ended: (reason) => this.#end(reason),
      failed: (error) => {
        const again = !(error instanceof api.APIError && error.status === 404);
        this.#ended = true;
        this.#setNote(
          `Could not read the output: ${format.errorText(error)}.${again ? ' Trying again.' : ''}`,
          'is-warning',
        );
        return again;
      },
    };
    if (this.#run) {
      void readRun(this.#job, this.#run, reader);
    } else {
      this.#end('no-output');
    }
  }

  /** @param {string} reason of the end of the stream */
  #end(reason) {
    this.#show();
    this.#ended = true;
    if (reason === 'no-output') {
      this.#setNote('This job has not run yet.');
    } else {
      const said =
        this.#number === 0
          ? 'This run has no captured output, or it is no longer stored.'
          : 'End of the output of this run.';
      this.#setNote(`${said}${this.hasAttribute('run') ? '' : ' The next run will appear here.'}`);
      if (this.#excerpting) {
        this.#searched(); // the output has grown
      } else if (this.#number > 0 && !this.#skipped) {
        void this.#renumber(this.#lastID);
      }
    }
  }

  /** The stored last lines of a run count from 1. Its record says how many came before. @param {string} lastID */
  async #renumber(lastID) {
    const printed = await api.record(this.#job, this.#run).then(
      ({ run }) => run?.output_lines ?? 0,
      () => 0,
    );
    const missing = printed - this.#number;
    if (missing > 0 && this.#lastID === lastID) {
      this.#lines
        .slice(-this.#number)
        .reverse()
        .forEach(({ element }, i) => element.firstElementChild?.setAttribute('data-n', String(printed - i)));
      [this.#skipped, this.#dropped] = [true, this.#dropped + missing];
      this.#show();
    }
  }

  /** Whether the current run has lines that are not shown. */
  get #partial() {
    return this.#skipped || this.#lines.length < this.#number;
  }

  /** Says which streams are not captured, and shows the "Live" indicator while the job runs. */
  #live() {
    const job = store.entries.get(this.#job)?.job;
    setText(
      this.#uncaptured,
      [
        job?.captureStdout === false &&
          !job.keepStdout &&
          'Standard output is not captured: set history.keepStdout or captureStdout.',
        job?.captureStderr === false && 'Standard error is not captured: set captureStderr: true.',
      ]
        .filter(Boolean)
        .join(' '),
    );
    if (!this.#ended && this.#reading && this.#isRunning) {
      const showsBeginning = this.#excerpting && !this.#search.value;
      this.#setNote(showsBeginning ? 'The run continues.' : '● Live', 'is-running');
    }
  }

  /** @param {LogLine[]} lines @param {string} lastID */
  #take(lines, lastID) {
    this.#lastID = lastID;
    // Lines may have been dropped by the agent or in the stream.
    const missing = api.linesAt(lastID) - lines.length - this.#number - this.#waiting.length;
    if (missing > 0) {
      this.#rule(`${format.count(missing, 'line')} not shown`);
      this.#skipped = true;
      this.#number += missing;
      this.#dropped += missing;
    }
    const now = Date.now();
    if (this.#waiting.length === 0) {
      requestAnimationFrame(() => this.#show());
    }
    for (const line of lines) {
      this.#waiting.push([line, now]);
    }
    if (this.#waiting.length > maxLines) {
      const over = this.#waiting.length - maxLines;
      this.#waiting.splice(0, over);
      this.#number += over;
      this.#dropped += over;
    }
  }

  #show() {
    const waiting = this.#waiting;
    this.#waiting = [];
    let block = this.#text.lastElementChild;
    for (const [line, at] of waiting) {
      if (!block || block.classList.contains('rule') || block.childElementCount >= blockLines) {
        block = h('div', { class: 'block' });
        this.#text.append(block);
      }
      const shown = drawLine(line, ++this.#number, at);
      this.#lines.push(shown);
      block.append(shown.element);
    }
    while (this.#lines.length > maxLines && this.#text.firstElementChild) {
      const gone = this.#text.firstElementChild;
      const n = gone.querySelectorAll('.line').length;
      this.#lines.splice(0, n);
      this.#dropped += n;
      gone.remove();
    }
    setText(this.#cut, this.#dropped > 0 ? `${format.count(this.#dropped, 'earlier line')} not shown.` : '');
    this.#beginning.hidden = !this.#partial;
    if (this.#search.value && !this.#excerpting) {
      this.#searched();
    }
    this.#searchNewLines();
    if (this.#follow) {
      this.#text.scrollTop = this.#text.scrollHeight;
    }
  }

  /** Appends a separator. @param {string} text */
  #rule(text) {
    this.#show();
    if (this.#lines.length === 0) {
      return;
    }
    this.#text.append(h('div', { class: 'block rule' }, h('span', { text })));
  }

  #empty() {
    this.#lines = [];
    this.#waiting = [];
    this.#number = 0;
    this.#dropped = 0;
    this.#found = [];
    this.#text.replaceChildren();
    setText(this.#cut, '');
    this.#skipped = false;
    this.#beginning.hidden = true;
    setAttribute(this.#beginning, 'aria-pressed', false);
    this.#searched();
    this.#setNote('');
  }

  #clear() {
    const said = this.#number;
    this.#empty();
    this.#number = said;
    this.#setNote('Cleared. New output will appear here.');
  }

  /** @param {boolean} on */
  #setFollow(on) {
    this.#follow = on;
    setAttribute(this.#followButton, 'aria-pressed', on);
    if (on) {
      this.#text.scrollTop = this.#text.scrollHeight;
    }
  }

  #searched() {
    const text = this.#search.value.slice(0, maxPattern);
    /** @type {RegExp|null} */
    let pattern = null;
    const regex = pressed(this.#regex);
    this.#search.setCustomValidity('');
    if (text) {
      try {
        if (regex && mayBacktrack(text)) {
          throw new Error();
        }
        pattern = new RegExp(regex ? text : text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'giu');
      } catch (error) {
        this.#search.setCustomValidity(error instanceof SyntaxError ? 'invalid expression' : 'expression too complex');
      }
    }
    setAttribute(this.#search, 'aria-invalid', this.#search.validity.customError ? 'true' : undefined);
    this.#applyPrefs();
    // An expression can take quadratic time, so it gets only the beginning of a line.
    const matches = (/** @type {string} */ line) =>
      pattern !== null && (regex ? line.slice(0, maxSearched) : line).search(pattern) >= 0;
    this.#excerpting?.abort();
    this.#searchResult = null;
    this.#excerpting = this.#partial && (pattern || pressed(this.#beginning)) ? new AbortController() : null;
    if (this.#excerpting) {
      const { signal } = this.#excerpting;
      setText(this.#hits, 'Reading the whole output …');
      setTimeout(
        () => signal.aborted || void this.#showExcerpt(pattern, regex, matches, signal),
        pattern ? debounce : 0,
      );
    } else {
      [this.#text.hidden, this.#cut.hidden, this.#excerpt.hidden] = [false, false, true];
      this.#excerpt.replaceChildren();
      this.#markMatches(this.#lines, pattern, matches);
    }
    this.#live();
  }

  /**
   * Shows the matches in the whole output instead of its end, or without a search its first lines.
   * @param {RegExp|null} pattern
   * @param {boolean} regex
   * @param {(line: string) => boolean} matches
   * @param {AbortSignal} signal
   */
  async #showExcerpt(pattern, regex, matches, signal) {
    try {
      const response = await api.wholeOutput(this.#job, this.#run, signal);
      const { lines, total, end } = await excerpt(
        api.chunks(response),
        (line) => !pattern || matches(plain(line)),
        excerptLines,
      );
      signal.throwIfAborted();
      const shown = lines.map(({ number, text }) => drawLine({ line: shorten(text, regex ? null : pattern) }, number));
      shown.forEach(({ element }, i) =>
        element.classList.toggle('apart', i > 0 && lines[i].number !== lines[i - 1].number + 1),
      );
      this.#excerpt.replaceChildren(...shown.map((line) => line.element));
      [this.#text.hidden, this.#cut.hidden, this.#excerpt.hidden, this.#excerpt.scrollTop] = [true, true, false, 0];
      if (pattern) {
        this.#searchResult = { shown, total, end, pattern, matches };
        this.#markResult(this.#searchResult);
        this.#searchNewLines();
      } else {
        this.#markMatches(shown, null, matches);
        setText(this.#hits, `The first ${format.count(lines.length, 'line')}`);
      }
    } catch (error) {
      if (!signal.aborted) {
        setText(this.#hits, `Could not read the whole output: ${format.errorText(error)}`);
      }
    }
  }

  /** Adds the matches that a run has printed since its whole output was searched. */
  #searchNewLines() {
    const result = this.#searchResult;
    if (!result || this.#number <= result.end) {
      return;
    }
    const fresh = this.#lines.slice(result.end - this.#number);
    if (fresh[0]?.number !== result.end + 1) {
      this.#searched(); // The stream has left out lines.
      return;
    }
    result.end = this.#number;
    const found = fresh.filter(({ text }) => result.matches(text));
    if (found.length > 0) {
      const room = Math.max(0, maxLines - result.shown.length);
      const added = found.slice(0, room).map(({ text, number }) => drawLine({ line: text }, number));
      result.total += found.length;
      result.shown.push(...added);
      this.#excerpt.append(...added.map(({ element }) => element));
      this.#markResult(result);
    }
  }

  /** @param {Excerpt} result */
  #markResult({ shown, total, pattern, matches }) {
    this.#markMatches(shown, pattern, matches);
    const part = total > this.#found.length ? `; ${this.#found.length} are shown` : '';
    setText(this.#hits, `${format.count(total, 'match', 'matches')} in the whole output${part}`);
  }

  /** @param {Shown[]} lines @param {RegExp|null} pattern @param {(line: string) => boolean} matches */
  #markMatches(lines, pattern, matches) {
    this.#found = lines.filter((line) => line.element.classList.toggle('match', matches(line.text)));
    highlight(
      this.#found.map((line) => line.element),
      pattern,
    );
    setText(
      this.#hits,
      this.#search.validationMessage || (pattern ? format.count(this.#found.length, 'match', 'matches') : ''),
    );
    if (this.#seeksMatch && this.#found.length > 0) {
      this.#seeksMatch = false;
      this.#current(-1);
      this.#next(1);
    }
  }

  /** @param {number} at of the matches; -1: none */
  #current(at) {
    this.querySelector('.current')?.classList.remove('current');
    this.#at = at;
    this.#found[at]?.element.classList.add('current');
  }

  /** @param {number} by */
  #next(by) {
    if (this.#found.length === 0) {
      return;
    }
    this.#setFollow(false);
    this.#current((Math.max(this.#at, by > 0 ? -1 : 0) + by + this.#found.length) % this.#found.length);
    this.#found[this.#at]?.element.scrollIntoView({ block: 'center' });
    setText(this.#hits, `${this.#at + 1} of ${this.#hits.textContent?.replace(/^\d+ of /, '')}`);
  }

  /** A plain link could not send the token. */
  async #download() {
    const run = this.#run;
    if (!run) {
      toast('There is no output to download.');
      return;
    }
    try {
      const blob = await (await api.wholeOutput(this.#job, run)).blob();
      download(blob, `${`${this.#job}-${run}`.replace(/[^\w.-]+/g, '_')}.log`);
    } catch (error) {
      toast(`The output was not downloaded: ${format.errorText(error)}`, 'bad');
    }
  }
}

/**
 * @param {{line: string, stream?: string, at?: string}} line
 * @param {number} number
 * @param {number} [received] the time to show if the line has none
 * @returns {Shown}
 */
function drawLine({ line, stream = '', at }, number, received) {
  const time = at ?? received;
  const element = h(
    'div',
    { class: `line ${stream}` },
    h('span', { class: 'number', 'aria-hidden': 'true', 'data-n': number || '' }),
    time && h('time', { class: 'stamp', 'data-at': format.time(time), title: format.utc(time) }),
    h(
      'span',
      { class: 'said', dir: 'auto' },
      ...pieces(line).map(({ text, classes }) => (classes ? h('span', { class: classes, text }) : text)),
    ),
  );
  return { element, text: plain(line), number };
}

/** Cuts a long line to the part around the first match. @param {string} line @param {RegExp|null} pattern */
function shorten(line, pattern) {
  if (line.length <= maxSearched) {
    return line;
  }
  const text = plain(line);
  const from = Math.max(0, (pattern ? text.search(pattern) : 0) - maxSearched / 2);
  return `${from > 0 ? '… ' : ''}${text.slice(from, from + maxSearched)} …`;
}

/** @param {Element} control */
const pressed = (control) => control.getAttribute('aria-pressed') === 'true';

/**
 * A button that is on or off.
 * @param {string} label
 * @param {string} title
 * @param {boolean} on
 * @param {(on: boolean) => void} changed
 */
function toggle(label, title, on, changed) {
  const b = button(
    label,
    () => {
      const now = !pressed(b);
      setAttribute(b, 'aria-pressed', now);
      changed(now);
    },
    { 'aria-pressed': on, title },
  );
  return b;
}

customElements.define('log-view', LogView);
