// A table of stored records, the newest first, with filters and pages. Both are part of the URL, so
// that links and the browser's Back button keep them.

/** @import {Child} from './dom.js' */
import { button, h, redraw, setText, tableHead } from './dom.js';
import { errorText } from './format.js';
import { store } from './store.js';

/** @typedef {[name: string, label: string, kind: 'search'|'datetime-local'|string[]]} Filter kind: an input type, or the choices */
/** @typedef {{rows: Child[][], next?: string, note?: string}} Page next: the cursor of the next page */

const pageSize = 50;
// Milliseconds between two automatic updates.
const updateEvery = 3000;

/** An instant as the value of a datetime-local input. @param {string} instant */
function localInput(instant) {
  const at = new Date(instant);
  return Number.isNaN(at.getTime())
    ? ''
    : new Date(at.getTime() - 60_000 * at.getTimezoneOffset()).toISOString().slice(0, 16);
}

export class PagedList {
  /** The filters and the cursor. */
  query = new URLSearchParams();
  /** Whether there may be new records. */
  outdated = false;
  filters = h('div', { class: 'record-filters' });
  table = h('div', { class: 'records' });

  #address = '';
  #asked = 0;
  #loadedAt = 0;
  #next = '';
  /** The cursor of the page before each page that was visited. @type {Map<string, string>} */
  #before = new Map();
  #rows = h('div', { class: 'scrolled', tabindex: '0', role: 'group', 'aria-label': 'Records' });
  #note = h('p', { class: 'dim', role: 'status' });
  #newer = button('', () => this.set({ cursor: this.#before.get(this.query.get('cursor') ?? '') ?? '' }));
  #older = button('', () => {
    this.#before.set(this.#next, this.query.get('cursor') ?? '');
    this.set({ cursor: this.#next });
  });
  #heads;
  #ask;

  /**
   * @param {string[]} heads of the columns
   * @param {(query: URLSearchParams) => Promise<Page>} ask
   * @param {string[]} [directions] the labels of the buttons for the previous and the next page
   */
  constructor(heads, ask, [back, forward] = ['Newer', 'Older']) {
    setText(this.#newer, back);
    setText(this.#older, forward);
    this.#heads = heads;
    this.#ask = ask;
    this.table.append(h('div', { class: 'pager' }, this.#note, this.#newer, this.#older), this.#rows);
    store.on('tick', () => {
      // Rows must not move under the pointer.
      if (
        this.outdated &&
        this.table.checkVisibility() &&
        Date.now() - this.#loadedAt > updateEvery &&
        !this.query.has('cursor') &&
        !this.#rows.matches(':hover')
      ) {
        void this.#load();
      }
    });
  }

  /**
   * Shows the page that the URL selects.
   * @param {string} address the fragment without the query, which is the next segment
   * @param {Filter[]} filters
   */
  show(address, filters) {
    const query = new URLSearchParams(location.hash.split('/')[address.split('/').length]);
    const moved = this.#address !== address || String(this.query) !== String(query);
    if (this.#address !== address) {
      redraw(this.#rows, null, () => []);
      setText(this.#note, 'Loading …');
    }
    [this.#address, this.query, this.outdated] = [address, query, true];
    redraw(this.filters, [address, filters], () => [
      ...filters.map((filter) => this.#field(filter)),
      button('Clear', () => this.set(Object.fromEntries(filters.map(([name]) => [name, ''])))),
    ]);
    for (const input of /** @type {NodeListOf<HTMLInputElement|HTMLSelectElement>} */ (
      this.filters.querySelectorAll('[name]')
    )) {
      const value =
        input.type === 'datetime-local' ? localInput(query.get(input.name) ?? '') : (query.get(input.name) ?? '');
      // An address can name a choice that is not offered, such as a removed node.
      if (input instanceof HTMLSelectElement && ![...input.options].some((option) => option.value === value)) {
        input.add(h('option', { value }, value));
      }
      // Setting the value of a field would interrupt typing.
      if (input.value !== value && (moved || input !== document.activeElement)) {
        input.value = value;
      }
    }
    if (moved) {
      void this.#load();
    }
  }

  /** Changes the query, and returns to the first page unless a cursor is given. @param {Record<string, string>} changes '' removes */
  set(changes) {
    const query = new URLSearchParams(
      Object.entries({ ...Object.fromEntries(this.query), cursor: '', ...changes }).filter(([, value]) => value),
    );
    location.hash = `${this.#address}${query.size > 0 ? `/${query}` : ''}`;
  }

  /** @param {Filter} filter */
  #field([name, label, kind]) {
    const timed = kind === 'datetime-local';
    const input =
      typeof kind === 'string'
        ? h('input', { type: kind, spellcheck: 'false' })
        : h('select', {}, ...['', ...kind].map((choice) => h('option', { value: choice }, choice || 'any')));
    input.name = name;
    input.addEventListener('change', () =>
      this.set({ [name]: timed && input.value ? new Date(input.value).toISOString() : input.value.trim() }),
    );
    return h('label', {}, label, input);
  }

  async #load() {
    const asked = ++this.#asked;
    [this.outdated, this.#loadedAt] = [false, Date.now()];
    /** @type {Page} */
    const page = await this.#ask(new URLSearchParams([...this.query, ['limit', String(pageSize)]])).catch((error) => {
      this.outdated = error.status !== 400;
      return { rows: [], note: `Could not load this: ${errorText(error)}.` };
    });
    if (asked !== this.#asked) {
      return;
    }
    this.#next = page.next ?? '';
    this.#older.disabled = !this.#next;
    this.#newer.disabled = !this.query.has('cursor');
    setText(this.#note, page.note ?? '');
    const table = h(
      'table',
      { class: 'list' },
      tableHead(this.#heads),
      h('tbody', {}, ...page.rows.map((cells) => h('tr', {}, ...cells.map((cell) => h('td', {}, cell))))),
    );
    redraw(this.#rows, [String(this.query), table.textContent, table.querySelector('a')?.hash], () => [
      page.rows.length > 0 && table,
    ]);
  }
}
