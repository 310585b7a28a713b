// All chains, those with problems first.

import { chainAddress } from '../routing/fragments.js';
import { chainSentence, isStuck, summarise } from './chain-summary.js';
import { decisionButtons } from '../actions/perform.js';
import { h, isolated, redraw } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { mark } from '../health/status-icons.js';
import { store } from '../state/store.js';
import { needsAttention } from '../health/summary.js';

const maxRows = 200;

class ChainList extends HTMLElement {
  connectedCallback() {
    store.on('tick', () => this.#draw());
    document.addEventListener('route', () => this.#draw());
  }

  #draw() {
    if (this.hidden || !store.loaded) {
      return;
    }
    const rows = summarise(store.list().filter(({ job }) => !job.remote))
      .map((chain) => {
        const { label, steps, lead } = chain;
        return {
          name: steps[0].job.name,
          label,
          size: steps.length,
          problem: needsAttention(lead),
          unfinished: isStuck(lead),
          look: lead.health,
          text: chainSentence(chain, store.now()),
          approval: lead.job.awaiting && { step: lead.job.name, round: lead.job.awaiting[0] },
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
          .map(({ name, label, size, look, text, approval }) =>
            h(
              'li',
              {},
              mark(look),
              h('a', { href: chainAddress(name) }, isolated(label)),
              h('span', { class: 'dim' }, count(size, 'step')),
              isolated(text),
              ...(approval ? decisionButtons(approval.step, approval.round) : []),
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
