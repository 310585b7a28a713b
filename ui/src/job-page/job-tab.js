// Base class of a job's tabs. It fetches data whenever the job attribute is set, and draws the
// latest response.

/** @import {Child} from '../lib/dom.js' */
import { h, redraw, warning } from '../lib/dom.js';
import { Resource } from '../state/resource.js';

/** @template T what is asked for */
export class JobTab extends HTMLElement {
  static observedAttributes = ['job'];

  #job = '';
  #data;
  #render;

  /**
   * @param {(job: string) => Promise<T>} ask
   * @param {(answer: T, job: string) => Child[]} render
   */
  constructor(ask, render) {
    super();
    this.#render = render;
    this.#data = new Resource({
      ask: async (job) => ({ value: await ask(job) }), // null can be an answer
      changed: () => this.#draw(),
      isShown: () => this.checkVisibility(),
    });
  }

  attributeChangedCallback() {
    const job = this.getAttribute('job') ?? '';
    if (this.#job !== job) {
      this.#job = job;
      redraw(this, null, () => [h('p', { class: 'dim' }, 'Loading …')]);
    }
    this.#data.update(job);
  }

  #draw() {
    const { answer } = this.#data;
    const content = [warning(this.#data.notice('this tab')), ...(answer ? this.#render(answer.value, this.#job) : [])];
    // Equal text stays in place, so that a selection survives.
    redraw(this, h('div', {}, ...content).textContent, () => content);
  }
}
