// Loads the data of a view and keeps it current. All data that is not in the store goes through a Resource.

import { errorText, time } from '../lib/format.js';
import { pref } from './preferences.js';
import { store } from './store.js';

// Data is loaded again after this many milliseconds, even if no event has reported a change.
const maxAge = 30_000;
const retryPause = 3000;
const maxPause = 15_000;

/** The pause after a request in milliseconds, from the time that the request took. @typedef {(took: number) => number} Pace */

/** @type {Pace} */
const prompt = (took) => took;
/** The pace for a query over many records, which must not keep the agent busy. @type {Pace} */
export const costly = (took) => Math.max(1500, 20 * took);

/** @template T the answer */
export class Resource {
  /** The last answer about the subject. It remains after a failed refresh. @type {T|null} */
  answer = null;
  /** Why the last request failed, or ''. */
  error = '';
  /** The HTTP status of that failure, or 0. */
  status = 0;

  #subject = '';
  #outdated = false;
  #notBefore = 0;
  #askedAt = 0;
  #answeredAt = 0;
  #asked = 0;
  #options;

  /**
   * @param {object} options
   * @param {(subject: string) => Promise<T>} options.ask
   * @param {() => void} options.changed called after each request
   * @param {() => boolean} options.isShown whether the data may be refreshed now
   * @param {Pace} [options.pace]
   */
  constructor(options) {
    this.#options = options;
    store.on('tick', () => this.tick());
    store.on('refresh', () => {
      this.#outdated = true;
    });
  }

  /**
   * Asks about a new subject at once, and about the same one after the pause.
   * @param {string} subject '' for none
   */
  update(subject) {
    if (this.#subject === subject) {
      this.invalidate();
      return;
    }
    [this.#subject, this.answer, this.error, this.status] = [subject, null, '', 0];
    this.#asked++;
    if (subject !== '') {
      void this.#load();
    }
  }

  /** Says that the answer has probably changed. */
  invalidate() {
    this.#outdated = true;
    this.tick();
  }

  /** Refreshes the data if that is due. */
  tick() {
    const now = performance.now();
    const isOld = now - this.#askedAt > maxAge && pref('interval') > 0;
    if (this.#subject !== '' && (this.#outdated || isOld) && now >= this.#notBefore && this.#options.isShown()) {
      void this.#load();
    }
  }

  /** Says that the data is missing or out of date, or returns ''. @param {string} what names the data */
  notice(what) {
    if (this.error === '') {
      return '';
    }
    return this.answer === null
      ? `Could not load ${what}: ${this.error}.`
      : `Could not refresh ${what}: ${this.error}. The data is from ${time(this.#answeredAt)}.`;
  }

  async #load() {
    const { ask, changed, pace = prompt } = this.#options;
    const asked = ++this.#asked;
    [this.#outdated, this.#notBefore, this.#askedAt] = [false, Infinity, performance.now()];
    const [result] = await Promise.allSettled([ask(this.#subject)]);
    if (asked !== this.#asked) {
      return;
    }
    let pause = Math.min(pace(performance.now() - this.#askedAt), maxPause);
    if (result.status === 'fulfilled') {
      [this.answer, this.error, this.status, this.#answeredAt] = [result.value, '', 0, store.now()];
    } else {
      [this.error, this.status] = [errorText(result.reason), result.reason?.status ?? 0];
      const isFinal = this.status >= 400 && this.status < 500 && this.status !== 429;
      this.#outdated ||= !isFinal;
      pause = Math.max(pause, isFinal ? 0 : retryPause);
    }
    this.#notBefore = performance.now() + pause;
    changed();
  }
}
