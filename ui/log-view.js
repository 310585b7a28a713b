// Shows the stored output of a job's newest run, then follows that run and later ones.

/** @import {LogLine} from './types.js' */
import * as api from './api.js';
import { pieces, plain } from './ansi.js';
import { button, h, setAttribute, setText } from './dom.js';
import { followOutput, readRun } from './follow-output.js';
import * as format from './format.js';
import { highlight } from './highlight.js';
import { pref, setPref } from './prefs.js';
import { store } from './store.js';

const maxLines = 5000;
// How many lines the agent keeps of a finished run.
const keptLines = 100;
// Lines are grouped in blocks. The browser skips off-screen blocks, and old lines are removed one
// block at a time.
const blockLines = 100;
const maxPattern = 200;
const maxSearched = 2000;

/** @typedef {{element: HTMLElement, raw: string, text: string}} Shown */

class LogView extends HTMLElement {
  static observedAttributes = ['job', 'run'];

  #job = '';
  /** The run whose output is shown, '' for the newest and those that follow it. */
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
  /** @type {((text: string) => boolean)|null} */
  #matches = null;
  /** @type {Shown[]} */
  #found = [];
  #at = -1;

  #text = h('div', { class: 'lines', role: 'log', 'aria-live': 'off', 'aria-label': 'Output', tabindex: '0', 'data-testid': 'log-lines' });
  #cut = h('p', { class: 'dim' });
  #note = h('div', { class: 'log-note dim', role: 'status', 'data-testid': 'log-note' });
  #uncaptured = h('p', { class: 'dim', 'data-testid': 'uncaptured' });
  #search = h('input', { type: 'search', placeholder: 'Search', 'aria-label': 'Search in the output', spellcheck: 'false', maxlength: maxPattern, 'data-testid': 'log-search' });
  #regex = toggle('Regex', 'Search is a regular expression', false, () => this.#searched());
  #only = toggle('Matches only', 'Show only lines that match', false, (on) => this.#text.classList.toggle('only', on));
  #hits = h('span', { class: 'dim', role: 'status' });
  #followButton = toggle('Follow', 'Scroll to new lines', true, (on) => this.#setFollow(on));

  connectedCallback() {
    this.dataset['testid'] = 'log-view';
    const flag = (/** @type {'wrap'|'colours'|'stamps'} */ key, /** @type {string} */ label, /** @type {string} */ title) => toggle(label, title, pref(key), (on) => {
      setPref(key, on);
      this.#applyPrefs();
    });
    this.append(
      h('div', { class: 'log-tools', role: 'toolbar', 'aria-label': 'Output' },
        this.#search, this.#regex, this.#only, this.#hits,
        h('span', { class: 'gap' }),
        this.#followButton,
        flag('wrap', 'Wrap', 'Break long lines'),
        flag('colours', 'Colours', 'Show the colours that the job prints'),
        flag('stamps', 'Times', 'Show when each line was printed'),
        button('Download', () => this.#download()),
        button('Clear', () => this.#clear())),
      this.#cut, this.#text, this.#note, this.#uncaptured);
    this.#search.addEventListener('input', () => {
      this.#current(-1);
      this.#searched();
    });
    this.#search.addEventListener('keydown', (event) => {
      if (event.key === 'Enter') {
        this.#next(event.shiftKey ? -1 : 1);
      }
    });
    this.#text.addEventListener('scroll', () => {
      const below = this.#text.scrollHeight - this.#text.scrollTop - this.#text.clientHeight;
      if (this.#follow !== below < 30) {
        this.#setFollow(below < 30);
      }
    }, { passive: true });
    store.on('jobs', (changed) => {
      if (this.#job && (changed === null || changed.has(this.#job))) {
        this.#live();
      }
    });
    this.#applyPrefs();
  }

  /** Shows the output of the job, and of the run, that the attributes name; '' for none. */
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
    const [job, run] = [this.getAttribute('job') ?? '', this.getAttribute('run') ?? ''];
    if (this.#job === job && this.#run === run && this.#reading) {
      return;
    }
    this.#reading?.abort();
    this.#reading = null;
    if (this.#job !== job || this.#run !== run) {
      [this.#job, this.#run] = [job, run];
      this.#lastID = '';
      this.#empty();
    }
    if (job) {
      this.#setFollow(run === '');
      this.#read();
      this.#live();
    }
  }

  #applyPrefs() {
    this.#text.classList.toggle('wrap', pref('wrap'));
    this.#text.classList.toggle('monochrome', !pref('colours'));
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
        this.#setNote(`Could not read the output: ${format.errorText(error)}.${again ? ' Trying again.' : ''}`, 'is-warning');
        return again;
      },
    };
    if (this.#run) {
      void readRun(this.#job, this.#run, reader);
    } else {
      followOutput(this.#job, reader);
    }
  }

  /** @param {string} reason of the end of the stream */
  #end(reason) {
    this.#show();
    this.#ended = true;
    if (reason === 'no-output') {
      this.#setNote('This job has not run yet.');
    } else {
      const said = this.#number === 0 ? 'This run has no captured output, or it is no longer stored.' : 'End of the output of this run.';
      this.#setNote(`${said}${this.#number === keptLines ? ` Only the last ${keptLines} lines are stored.` : ''}${this.#run ? '' : ' The next run will appear here.'}`);
    }
  }

  /** Says which streams are not captured, and shows the "Live" indicator while the job runs. */
  #live() {
    const job = store.entries.get(this.#job)?.job;
    setText(this.#uncaptured, [
      job?.captureStdout === false && 'Standard output is not captured: set captureStdout: true.',
      job?.captureStderr === false && 'Standard error is not captured: set captureStderr: true.',
    ].filter(Boolean).join(' '));
    if (!this.#ended && this.#reading && job?.running) {
      this.#setNote('● Live', 'is-running');
    }
  }

  /** @param {LogLine[]} lines @param {string} lastID */
  #take(lines, lastID) {
    if (api.runOf(lastID) !== api.runOf(this.#lastID)) {
      this.#rule('end of run output');
      this.#number = 0;
    }
    this.#lastID = lastID;
    // Lines may have been dropped by the agent or in the stream.
    const missing = api.linesAt(lastID) - lines.length - this.#number - this.#waiting.length;
    if (missing > 0) {
      this.#rule(`${format.count(missing, 'line')} before ${missing === 1 ? 'is' : 'are'} no longer kept`, true);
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
      const shown = this.#line(line, at);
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
    if (this.#matches) {
      this.#searched();
    }
    if (this.#follow) {
      this.#text.scrollTop = this.#text.scrollHeight;
    }
  }

  /**
   * @param {LogLine} line
   * @param {number} at
   * @returns {Shown}
   */
  #line(line, at) {
    const element = h('div', { class: `line ${line.stream}` },
      h('span', { class: 'number', 'aria-hidden': 'true', 'data-n': ++this.#number }),
      h('time', { class: 'stamp', 'data-at': format.time(line.at ?? at), title: format.utc(line.at ?? at) }),
      h('span', { class: 'said', dir: 'auto' }, ...pieces(line.line).map(({ text, classes }) => (classes ? h('span', { class: classes, text }) : text))));
    return { element, raw: line.line, text: plain(line.line) };
  }

  /** Appends a separator. @param {string} text @param {boolean} [first] even if there is no output yet */
  #rule(text, first = false) {
    this.#show();
    if (this.#lines.length === 0 && !first) {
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
    highlight([]);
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
    this.#search.setCustomValidity('');
    if (text) {
      try {
        const regex = this.#regex.getAttribute('aria-pressed') === 'true';
        // Nested quantifiers can backtrack exponentially and freeze the page.
        if (regex && /[+*}|][^()]*\)[+*{]/.test(text)) {
          throw new Error();
        }
        pattern = new RegExp(regex ? text : text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'giu');
      } catch (error) {
        this.#search.setCustomValidity(error instanceof SyntaxError ? 'invalid expression' : 'expression too complex');
      }
    }
    this.#matches = pattern ? (line) => /** @type {RegExp} */ (pattern).test(line) : null;
    this.#found = [];
    for (const line of this.#lines) {
      if (pattern) {
        pattern.lastIndex = 0;
      }
      const match = this.#matches?.(line.text.slice(0, maxSearched)) ?? false;
      line.element.classList.toggle('match', match);
      if (match) {
        this.#found.push(line);
      }
    }
    this.#text.classList.toggle('searching', pattern !== null);
    highlight(pattern ? this.#found.map((line) => line.element) : [], pattern);
    setAttribute(this.#search, 'aria-invalid', this.#search.validity.customError ? 'true' : undefined);
    setText(this.#hits, this.#search.validationMessage || (text ? format.count(this.#found.length, 'match', 'matches') : ''));
  }

  /** @param {number} at of the matches; -1: none */
  #current(at) {
    this.#text.querySelector('.current')?.classList.remove('current');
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
    setText(this.#hits, `${this.#at + 1} of ${format.count(this.#found.length, 'match', 'matches')}`);
  }

  #download() {
    const head = this.#dropped > 0 ? [`(${format.count(this.#dropped, 'older line')} left out)`] : [];
    const blob = new Blob([[...head, ...this.#lines.map((line) => line.raw)].join('\n'), '\n'], { type: 'text/plain' });
    const link = h('a', { href: URL.createObjectURL(blob), download: `${this.#job.replace(/[^\w.-]+/g, '_')}.log` });
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 1000);
  }
}

/**
 * A button that is on or off.
 * @param {string} label
 * @param {string} title
 * @param {boolean} on
 * @param {(on: boolean) => void} changed
 */
function toggle(label, title, on, changed) {
  const b = button(label, () => {
    const now = b.getAttribute('aria-pressed') !== 'true';
    setAttribute(b, 'aria-pressed', now);
    changed(now);
  }, { 'aria-pressed': on, title });
  return b;
}


customElements.define('log-view', LogView);
