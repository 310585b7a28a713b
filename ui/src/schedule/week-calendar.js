// The firings of the next seven days, one column per day in the browser's time zone.

/** @import {Calendar} from '../api/types.js' */
import { jobAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { h, isolated, replace } from '../lib/dom.js';
import { count, errorText, time, utc } from '../lib/format.js';
import { store } from '../state/store.js';

// More firings of a day are only counted.
const limit = 40;
const renewed = 5 * 60_000;

class WeekCalendar extends HTMLElement {
  #asked = 0;

  connectedCallback() {
    this.dataset['testid'] = 'week';
    store.on('tick', () => {
      if (Date.now() - this.#asked > renewed && this.checkVisibility() && !this.matches(':active')) {
        void this.#load();
      }
    });
    void this.#load();
  }

  async #load() {
    this.#asked = Date.now();
    try {
      replace(this, ...draw(await api.calendar(), store.now()));
    } catch (error) {
      replace(this, h('p', { class: 'is-warning' }, `Could not load the calendar: ${errorText(error)}`));
    }
  }
}

/** @param {Calendar} calendar @param {number} now */
function draw({ firings, frequent, truncated }, now) {
  const begin = new Date(now);
  const days = Array.from(
    { length: 7 },
    (_, i) => new Date(begin.getFullYear(), begin.getMonth(), begin.getDate() + i),
  );
  const of = (/** @type {Date} */ day) =>
    firings.filter(({ at }) => new Date(at).toDateString() === day.toDateString());
  return [
    frequent.length > 0
      ? h(
          'p',
          { class: 'dim' },
          'The calendar omits jobs that fire more than 24 times a day: ',
          isolated(frequent.slice(0, 20).join(', ')),
          frequent.length > 20 ? ' …' : null,
        )
      : null,

    h(
      'div',
      { class: 'week' },
      ...days.map((day) => {
        const due = of(day);
        return h(
          'section',
          {},
          h('h3', {}, day.toLocaleDateString(undefined, { weekday: 'short', day: 'numeric', month: 'short' })),
          h(
            'ul',
            {},
            ...due
              .slice(0, limit)
              .map(({ job, at }) =>
                h(
                  'li',
                  {},
                  h('time', { title: utc(at) }, time(at).slice(0, 5)),
                  h('a', { href: jobAddress(job), title: job }, isolated(job)),
                ),
              ),
          ),
          due.length > limit
            ? h('p', { class: 'dim' }, `and ${count(due.length - limit, 'more firing')}`)
            : due.length === 0
              ? h('p', { class: 'dim' }, frequent.length > 0 ? 'No other firings' : 'No firings')
              : null,
        );
      }),
    ),
    h('p', {}, 'Calendar apps can subscribe to ', h('a', { href: 'calendar.ics' }, 'calendar.ics'), '.'),
    truncated ? h('p', { class: 'dim' }, 'There are more firings than can be shown.') : null,
  ];
}

customElements.define('week-calendar', WeekCalendar);
