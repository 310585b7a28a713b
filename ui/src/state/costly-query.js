// Keeps the answer to a query over many records current, without keeping the agent busy.

import { errorText } from '../lib/format.js';
import { store } from './store.js';

// The pause after a request is this many times as long as the request took, within limits in milliseconds.
const pauseFactor = 20;
const minPause = 1500;
const maxPause = 15_000;

/** @template T the answer */
export class CostlyQuery {
  /** @type {T|null} */
  answer = null;
  /** Why the last request failed, or ''. */
  error = '';

  #subject = '';
  #outdated = false;
  #notBefore = 0;
  #asked = 0;
  #ask;
  #changed;

  /**
   * @param {(subject: string) => Promise<T>} ask
   * @param {() => void} changed called after each request
   */
  constructor(ask, changed) {
    this.#ask = ask;
    this.#changed = changed;
    store.on('tick', () => void this.#loadIfDue());
  }

  /**
   * Asks about a new subject at once, and about the same one after the pause.
   * @param {string} subject '' for none
   */
  update(subject) {
    if (this.#subject !== subject) {
      this.#subject = subject;
      this.#notBefore = 0;
      this.#asked++;
      this.answer = null;
      this.error = '';
    }
    this.#outdated = subject !== '';
    void this.#loadIfDue();
  }

  async #loadIfDue() {
    const began = performance.now();
    if (!this.#outdated || began < this.#notBefore) {
      return;
    }
    const asked = ++this.#asked;
    this.#outdated = false;
    this.#notBefore = Infinity;
    const [result] = await Promise.allSettled([this.#ask(this.#subject)]);
    if (asked !== this.#asked) {
      return;
    }
    const ended = performance.now();
    this.#notBefore = ended + Math.min(Math.max(minPause, pauseFactor * (ended - began)), maxPause);
    if (result.status === 'fulfilled') {
      this.answer = result.value;
      this.error = '';
    } else {
      this.error = errorText(result.reason);
    }
    this.#changed();
  }
}
