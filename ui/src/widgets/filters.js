// The filters above a list of stored records. Their values are part of the URL, so that links and the
// browser's Back button keep them.

import { button, h, redraw } from '../lib/dom.js';
import { store } from '../state/store.js';

/**
 * kind is an input type, or the choices. wording returns the text of a choice, which is the choice itself by default.
 * @typedef {[name: string, label: string, kind: 'search'|'datetime-local'|string[], wording?: (choice: string) => string]} Filter
 */

/** An instant as the value of a datetime-local input. @param {string} instant */
function localInput(instant) {
  const at = new Date(instant);
  return Number.isNaN(at.getTime())
    ? ''
    : new Date(at.getTime() - 60_000 * at.getTimezoneOffset()).toISOString().slice(0, 16);
}

/**
 * Makes the filters for the job and the user match parts of names. A pattern or the whole name of a job stays as it is.
 * @param {URLSearchParams} query
 */
export function widened(query) {
  const isPart = (/** @type {string} */ name, /** @type {string} */ text) =>
    !text.includes('*') && (name === 'who' || (name === 'job' && !store.hasName(text)));
  return new URLSearchParams([...query].map(([name, text]) => [name, isPart(name, text) ? `*${text}*` : text]));
}

export class Filters {
  element = h('div', { class: 'record-filters' });
  /** The URL fragment without the query. */
  address = '';
  /** The values of the filters, and the cursor of the page. */
  query = new URLSearchParams();

  /**
   * Shows the fields with the values from the URL.
   * @param {string} address the fragment without the query, which is the next segment
   * @param {Filter[]} filters
   */
  show(address, filters) {
    const query = new URLSearchParams(location.hash.split('/')[address.split('/').length]);
    const moved = this.address !== address || String(this.query) !== String(query);
    this.address = address;
    this.query = query;
    redraw(this.element, filters, () => [
      ...filters.map((filter) => this.#field(filter)),
      button('Clear', () => this.set(Object.fromEntries(filters.map(([name]) => [name, ''])))),
    ]);
    for (const input of /** @type {NodeListOf<HTMLInputElement|HTMLSelectElement>} */ (
      this.element.querySelectorAll('[name]')
    )) {
      const value =
        input.type === 'datetime-local' ? localInput(query.get(input.name) ?? '') : (query.get(input.name) ?? '');
      // An address can name a choice that is not offered, such as a removed node.
      if (input instanceof HTMLSelectElement && ![...input.options].some((option) => option.value === value)) {
        input.add(h('option', { value }, value));
      }
      // A field without choices is of no use.
      input.parentElement?.toggleAttribute('hidden', input instanceof HTMLSelectElement && input.length === 1);
      // Setting the value of a field would interrupt typing.
      if (input.value !== value && (moved || input !== document.activeElement)) {
        input.value = value;
      }
    }
  }

  /** Changes the query, and returns to the first page unless a cursor is given. @param {Record<string, string>} changes '' removes */
  set(changes) {
    const query = new URLSearchParams(
      Object.entries({ ...Object.fromEntries(this.query), cursor: '', ...changes }).filter(([, value]) => value),
    );
    location.hash = `${this.address}${query.size > 0 ? `/${query}` : ''}`;
  }

  /** @param {Filter} filter */
  #field([name, label, kind, wording = String]) {
    const timed = kind === 'datetime-local';
    const input =
      typeof kind === 'string'
        ? h('input', { type: kind, spellcheck: 'false' })
        : h('select', {}, ...['', ...kind].map((choice) => h('option', { value: choice }, wording(choice) || 'any')));
    input.name = name;
    input.addEventListener('change', () => {
      const value = kind === 'search' ? input.value.trim() : input.value;
      this.set({ [name]: timed && value ? new Date(value).toISOString() : value });
    });
    return h('label', {}, label, input);
  }
}
