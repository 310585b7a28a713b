// A table of stored records, divided into pages.

/** @import {Child} from '../lib/dom.js' */
/** @import {Filters} from './filters.js' */
import { button, h, labelledTable, redraw, setText } from '../lib/dom.js';
import { Resource, costly } from '../state/resource.js';

/** @typedef {{rows: Child[][], next?: string, note?: string}} Page next: the cursor of the next page */

const pageSize = 50;
// Rows are not replaced until the pointer has been still for this many milliseconds.
const holdTime = 1500;

export class PagedList {
  table = h('div', { class: 'records' });

  #address = '';
  #query = new URLSearchParams();
  #next = '';
  #pointedAt = -Infinity;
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
  #page;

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
    this.table.append(h('div', { class: 'pager' }, this.#note, this.#newer, this.#older), this.#rows);
    this.#rows.addEventListener('pointermove', ({ timeStamp }) => {
      this.#pointedAt = timeStamp;
    });
    this.#page = new Resource({
      ask: () => ask(new URLSearchParams([...this.#query, ['limit', String(pageSize)]])),
      changed: () => this.#draw(),
      isShown: () => this.table.checkVisibility() && performance.now() - this.#pointedAt > holdTime,
      pace: costly,
    });
  }

  /** Shows the page that the filters select. Call it after each Filters.show. */
  show() {
    const { address, query } = this.#filters;
    if (this.#address !== address) {
      redraw(this.#rows, null, () => []);
      setText(this.#note, 'Loading …');
    }
    [this.#address, this.#query] = [address, query];
    this.#page.update(`${address}/${query}`);
  }

  /** Says that there may be new records. They appear only on the first page. */
  invalidate() {
    if (!this.#query.has('cursor')) {
      this.#page.invalidate();
    }
  }

  #draw() {
    const { rows = [], next = '', note = '' } = this.#page.answer ?? {};
    this.#next = next;
    this.#older.disabled = !next;
    this.#newer.disabled = !this.#query.has('cursor');
    setText(this.#note, this.#page.notice('the list') || note);
    this.#note.className = this.#page.error ? 'is-warning' : 'dim';
    if (this.#page.error && this.#page.answer) {
      return; // The cells are already in the table.
    }
    const table = labelledTable(
      this.#heads,
      rows.map((cells) => h('tr', {}, ...cells.map((cell) => h('td', {}, cell)))),
    );
    redraw(this.#rows, [String(this.#query), table.textContent, table.querySelector('a')?.hash], () => [
      rows.length > 0 && table,
    ]);
  }
}
