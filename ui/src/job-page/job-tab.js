// Base class of a job's tabs. It fetches data whenever the job attribute is set, and draws the
// latest response.

/** @import {Child} from '../lib/dom.js' */
import { h, redraw } from '../lib/dom.js';
import { errorText } from '../lib/format.js';

/** @template T what is asked for */
export class JobTab extends HTMLElement {
  static observedAttributes = ['job'];

  #job = '';
  #asked = 0;
  #ask;
  #draw;

  /**
   * @param {(job: string) => Promise<T>} ask
   * @param {(answer: T, job: string) => Child[]} draw
   */
  constructor(ask, draw) {
    super();
    this.#ask = ask;
    this.#draw = draw;
  }

  attributeChangedCallback() {
    const job = this.getAttribute('job') ?? '';
    if (this.#job !== job) {
      this.#job = job;
      redraw(this, null, () => [h('p', { class: 'dim' }, 'Loading …')]);
    }
    if (job) {
      void this.#load();
    }
  }

  async #load() {
    const asked = ++this.#asked;
    /** @type {Child[]} */
    let content;
    try {
      content = this.#draw(await this.#ask(this.#job), this.#job);
    } catch (error) {
      content = [h('p', { class: 'is-warning' }, `Could not load this tab: ${errorText(error)}`)];
    }
    if (asked === this.#asked) {
      // Equal text stays in place, so that a selection survives.
      redraw(this, h('div', {}, ...content).textContent, () => content);
    }
  }
}
