// A table of stored records, divided into pages.

/** @import {Child} from '../lib/dom.js' */
/** @import {Filters} from './filters.js' */
import { button, h, labelledTable, redraw, setText } from '../lib/dom.js';
import { errorText } from '../lib/format.js';
import { store } from '../state/store.js';

/** @typedef {{rows: Child[][], next?: string, note?: string}} Page next: the cursor of the next page */

const pageSize = 50;
// Milliseconds between two automatic updates.
const updateEvery = 3000;

export class PagedList {
  /** Whether there may be new records. */
  outdated = false;

  table = h('div', { class: 'records' });

  #address = '';
  #query = new URLSearchParams();
  #asked = 0;
  #loadedAt = 0;
  #next = '';
  /** The cursor of the page before each page that was visited. @type {Map<string, string>} */
  #before = new Map();
  #rows = h('div', { class: 'scrolled', tabindex: '0', role: 'group', 'aria-label': 'Records' });
  #note = h('p', { class: 'dim', role: 'status' });
  #newer = button('', () => this.#filters.set({ cursor: this.#before.get(this.#query.get('cursor') ?? '') ?? '' }));
  #older = button('', () => {
    this.#before.set(this.#next, this.#query.get('cursor') ?? '');
    this.#filters.set({ cursor: this.#next });
  });
  #filters;
  #heads;
  #ask;

  /**
   * @param {Filters} filters
   * @param {string[]} heads of the columns
   * @param {(query: URLSearchParams) => Promise<Page>} ask
   * @param {string[]} [directions] the labels of the buttons for the previous and the next page
   */
  constructor(filters, heads, ask, [back, forward] = ['Newer', 'Older']) {
    setText(this.#newer, back);
    setText(this.#older, forward);
    this.#filters = filters;
    this.#heads = heads;
    this.#ask = ask;
    this.table.append(h('div', { class: 'pager' }, this.#note, this.#newer, this.#older), this.#rows);
    store.on('tick', () => {
      // Rows must not move under the pointer.
      if (
        this.outdated &&
        this.table.checkVisibility() &&
        Date.now() - this.#loadedAt > updateEvery &&
        !this.#query.has('cursor') &&
        !this.#rows.matches(':hover')
      ) {
        void this.#load();
      }
    });
  }

  /** Shows the page that the filters select. Call it after each Filters.show. */
  show() {
    const { address, query } = this.#filters;
    if (this.#address !== address) {
      redraw(this.#rows, null, () => []);
      setText(this.#note, 'Loading …');
    }
    this.outdated = true;
    if (this.#address !== address || String(this.#query) !== String(query)) {
      this.#address = address;
      this.#query = query;
      void this.#load();
    }
  }

  async #load() {
    const asked = ++this.#asked;
    [this.outdated, this.#loadedAt] = [false, Date.now()];
    /** @type {Page} */
    const page = await this.#ask(new URLSearchParams([...this.#query, ['limit', String(pageSize)]])).catch((error) => {
      this.outdated = error.status !== 400;
      return { rows: [], note: `Could not load the list: ${errorText(error)}.` };
    });
    if (asked !== this.#asked) {
      return;
    }
    this.#next = page.next ?? '';
    this.#older.disabled = !this.#next;
    this.#newer.disabled = !this.#query.has('cursor');
    setText(this.#note, page.note ?? '');
    const table = labelledTable(
      this.#heads,
      page.rows.map((cells) => h('tr', {}, ...cells.map((cell) => h('td', {}, cell)))),
    );
    redraw(this.#rows, [String(this.#query), table.textContent, table.querySelector('a')?.hash], () => [
      page.rows.length > 0 && table,
    ]);
  }
}
