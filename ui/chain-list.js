// All chains, those with problems first.

import { chainAddress } from './addresses.js';
import { chains } from './chains.js';
import { h, isolated, redraw } from './dom.js';
import { count } from './format.js';
import { sentence } from './job-words.js';
import { mark } from './marks.js';
import { store } from './store.js';
import { needsAttention } from './verdict.js';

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
    const rows = chains(store.list().map((entry) => entry.job)).map((names) => {
      const entries = names.flatMap((name) => store.entries.get(name) ?? []);
      const entry = entries.find(needsAttention) ?? entries.find(({ job }) => job.running) ?? entries[entries.length - 1];
      return { name: names[0], label: entries[0].job.dag ?? names[0], size: names.length, problem: needsAttention(entry), look: entry.health, text: `${entry.job.name}: ${sentence(entry.job, store.now())}` };
    }).sort((a, b) => Number(b.problem) - Number(a.problem));
    const problems = rows.filter((row) => row.problem).length;
    redraw(this, rows, () => [
      h('h1', {}, rows.length === 0 ? 'No chains are configured' : problems === 0 ? 'All chains are fine' : `${count(problems, 'chain needs', 'chains need')} a look`),
      h('p', { class: 'lead' }, 'A job with the key "after" runs when the jobs before it have ended.'),
      h('ul', {}, ...rows.slice(0, maxRows).map(({ name, label, size, look, text }) => h('li', {},
        mark(look), h('a', { href: chainAddress(name) }, isolated(label)), h('span', { class: 'dim' }, count(size, 'step')), isolated(text)))),
      rows.length > maxRows && h('p', { class: 'dim' }, `and ${count(rows.length - maxRows, 'more chain')}. Open them from the pages of their jobs.`),
    ]);
  }
}

customElements.define('chain-list', ChainList);
