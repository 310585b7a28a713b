// A job's durations and results over the last 30 days, one column per day.

import { jobAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { Resource, costly } from '../state/resource.js';
import { h, redraw, warning } from '../lib/dom.js';
import { day, lastDays, period } from '../lib/periods.js';
import { runPlot } from '../runs/run-plot.js';
import { store } from '../state/store.js';

const days = 30;

/** The parameters that select the records of one job. @param {string} name */
export function recordsOf(name) {
  const host = store.entries.get(name)?.job.host;
  return { name, ...(host && { node: host }) };
}

/** @param {string} job */
function ask(job) {
  const query = { ...recordsOf(job), ...lastDays(days, store.now()), buckets: String(days) };
  return api.summary(new URLSearchParams(query));
}

export class MonthPlot {
  #job = '';
  #summary = new Resource({ ask, changed: () => this.#draw(), isShown: () => this.#isShown(), pace: costly });
  #plot = h('div', { class: 'plot' });
  element = h('div', { class: 'month', 'data-testid': 'month-plot' }, h('h2', {}, `Last ${days} days`), this.#plot);

  /** Loads the records of a job, or loads them again. @param {string} job '' for none */
  update(job) {
    this.#job = job;
    this.#summary.update(job);
    this.#draw();
  }

  /** @returns {boolean} */
  #isShown() {
    return this.element.checkVisibility();
  }

  #draw() {
    const [{ answer }, notice] = [this.#summary, this.#summary.notice('the plot')];
    redraw(this.#plot, [answer, notice], () => {
      if (!answer) {
        return [h('p', { class: 'dim' }, notice || 'Loading …')];
      }
      return [...runPlot(answer.buckets, day, store.now(), (from, to) => this.#listRuns(from, to)), warning(notice)];
    });
  }

  /**
   * @param {number} from
   * @param {number} to
   */
  #listRuns(from, to) {
    const query = new URLSearchParams({ span: `${days}d`, ...period(from, to - 1) });
    location.hash = jobAddress(this.#job, `firings/${query}`);
  }
}
