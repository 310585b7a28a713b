// All chains, those with problems first.

/** @import {Entry} from '../state/store.js' */
import { chainAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { chains, stopped } from './chains.js';
import { h, isolated, redraw } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { condition } from '../health/job-health.js';
import { sentence } from '../health/status-text.js';
import { mark } from '../health/status-icons.js';
import { store } from '../state/store.js';
import { hasProblem, needsAttention } from '../health/summary.js';

const maxRows = 200;

class ChainList extends HTMLElement {
  /** By chain: the step at which its newest round had stopped, and the runs that its jobs had then. @type {Map<string, {runs: string, step?: string|undefined}>} */
  #stops = new Map();

  connectedCallback() {
    store.on('tick', () => this.#draw());
    document.addEventListener('route', () => this.#draw());
  }

  /**
   * The step at which a chain has stopped although no job fails: its run was cancelled, or repeated outside of the round.
   * @param {Entry[]} entries
   */
  #stop(entries) {
    if (!entries.some(({ job: { last_run: last } }) => last && (last.outcome === 'cancelled' || !last.firing))) {
      return undefined;
    }
    const [{ name }, runs] = [
      entries[0].job,
      entries.map(({ job }) => `${job.last_run?.run_id} ${job.running}`).join(),
    ];
    if (this.#stops.get(name)?.runs !== runs) {
      const known = { runs, step: this.#stops.get(name)?.step };
      this.#stops.set(name, known);
      api.chain(name, '').then(
        (round) => {
          known.step = round.steps.find(stopped)?.name;
        },
        () => this.#stops.delete(name),
      );
    }
    return this.#stops.get(name)?.step;
  }

  #draw() {
    if (this.hidden || !store.loaded) {
      return;
    }
    const rows = chains(
      store
        .list()
        .map((entry) => entry.job)
        .filter((job) => !job.remote),
    )
      .map((names) => {
        const entries = names.flatMap((name) => store.entries.get(name) ?? []);
        const entry =
          entries.find(needsAttention) ??
          entries.find(hasProblem) ??
          entries.find(({ health }) => health === 'blocked') ??
          entries.find(({ job }) => job.awaiting) ??
          entries.find(({ job }) => job.running) ??
          entries.find(({ job }) => condition(job, 'waiting')) ??
          entries[entries.length - 1];
        const stop = hasProblem(entry) ? undefined : this.#stop(entries);
        return {
          name: names[0],
          label: entries[0].job.dag ?? names[0],
          size: names.length,
          problem: needsAttention(entry),
          unfinished: stop !== undefined || hasProblem(entry) || ['blocked', 'approval'].includes(entry.health),
          look: stop ? /** @type {const} */ ('cancelled') : entry.health,
          text: stop ? `Stopped at ${stop}.` : `${entry.job.name}: ${sentence(entry.job, store.now())}`,
        };
      })
      .sort((a, b) => Number(b.problem) - Number(a.problem) || Number(b.unfinished) - Number(a.unfinished));

    redraw(this, rows, () => [
      h('h1', {}, headline(rows)),
      h(
        'p',
        { class: 'lead' },
        'A chain is a group of jobs that run in order, linked by the "after" key. One pass through a chain is a round.',
      ),
      h(
        'ul',
        {},
        ...rows
          .slice(0, maxRows)
          .map(({ name, label, size, look, text }) =>
            h(
              'li',
              {},
              mark(look),
              h('a', { href: chainAddress(name) }, isolated(label)),
              h('span', { class: 'dim' }, count(size, 'step')),
              isolated(text),
            ),
          ),
      ),
      rows.length > maxRows &&
        h(
          'p',
          { class: 'dim' },
          `and ${count(rows.length - maxRows, 'more chain')}. Open them from the pages of their jobs.`,
        ),
    ]);
  }
}

/** @param {{problem: boolean, unfinished: boolean}[]} rows */
function headline(rows) {
  const problems = rows.filter((row) => row.problem).length;
  const unfinished = rows.filter((row) => row.unfinished).length;
  if (problems > 0) {
    return `${count(problems, 'chain needs', 'chains need')} attention`;
  }
  if (unfinished > 0) {
    return `${count(unfinished, 'chain has', 'chains have')} an unfinished round`;
  }
  return rows.length === 0 ? 'No chains are configured' : 'All chains are healthy';
}

customElements.define('chain-list', ChainList);
