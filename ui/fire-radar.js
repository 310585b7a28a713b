// Upcoming firings as a radar chart and a list. A dot's distance from the centre is the time until
// the firing, and its angle is the minute of the hour.

/** @import {Entry} from './store.js' */
import { h, isolated, replace, setAttribute, setText, svg, tableHead } from './dom.js';
import * as format from './format.js';
import { healths, pauseOf } from './health.js';
import { mark } from './marks.js';
import { store } from './store.js';

const size = 460;
const middle = size / 2;
const reach = middle - 26;
// The radius is logarithmic, so that near firings have more room.
const scale = 20_000;
const minute = 60_000;
const hour = 60 * minute;
const farthest = 7 * 24 * hour;
/** @type {[number, string][]} */
const rings = [
  [minute, '1 min'],
  [10 * minute, '10 min'],
  [hour, '1 h'],
  [6 * hour, '6 h'],
  [24 * hour, '1 d'],
  [farthest, '7 d'],
];
const maxDots = 500;
const maxRows = 12;
const maxBusiest = 3;

/** How far from the centre. @param {number} wait milliseconds */
const radius = (wait) =>
  (reach * Math.log1p(Math.max(0, Math.min(wait, farthest)) / scale)) / Math.log1p(farthest / scale);

/** The angle of a minute hand at an instant. @param {number} at */
const angle = (at) => 2 * Math.PI * (((at - new Date(at).getTimezoneOffset() * minute) % hour) / hour) - Math.PI / 2;

/** @param {number} at @param {number} r @param {number} [aside] along the ring */
const point = (at, r, aside = 0) => {
  const a = angle(at) + aside / Math.max(r, 30);
  return [middle + r * Math.cos(a), middle + r * Math.sin(a)].map((n) => n.toFixed(1));
};

/** Labels a ring at an angle where few jobs fire. @param {number} wait @param {string} text */
const ringName = (wait, text) => {
  const [x, y] = point(7.5 * minute, radius(wait));
  return svg('text', { x, y, dx: 3, dy: -3 }, text);
};

class FireRadar extends HTMLElement {
  /** @type {(() => void)[]} */
  #off = [];
  /** @type {{at: number, aside: number}[]} one per dot */
  #placed = [];
  #shown = '';
  #drawDue = false;
  #hand = svg('line', { class: 'hand', x1: middle, y1: middle });
  #dots = svg('g', {});
  #drawing = svg(
    'svg',
    { class: 'radar', viewBox: `0 0 ${size} ${size}`, role: 'img' },
    ...rings.flatMap(([wait, label]) => [
      svg('circle', { class: 'ring', cx: middle, cy: middle, r: radius(wait) }),
      ringName(wait, label),
    ]),
    ...[0, 15, 30, 45].map((n) => {
      const [x, y] = point(n * minute, reach + 14);
      return svg(
        'text',
        { class: 'hour', x, y, dy: '.35em', 'text-anchor': 'middle' },
        `:${String(n).padStart(2, '0')}`,
      );
    }),
    this.#hand,
    this.#dots,
  );
  #list = h('div', { class: 'due' });

  connectedCallback() {
    this.dataset['testid'] = 'fire-radar';
    if (this.childElementCount === 0) {
      this.append(this.#drawing, this.#list);
    }
    this.#off = [
      store.on('tick', () => (this.#drawDue ? this.#draw() : this.#tick())),
      store.on('jobs', () => this.#draw()),
    ];
    this.#draw();
  }

  disconnectedCallback() {
    this.#off.forEach((off) => off());
  }

  #draw() {
    // Replacing an element while it is pressed would lose the click.
    this.#drawDue = this.matches(':active');
    if (this.#drawDue) {
      return;
    }
    const all = store
      .list()
      .flatMap((entry) => (entry.nextAt !== null && entry.job.enabled ? [{ entry, at: entry.nextAt }] : []))
      .sort((a, b) => a.at - b.at);
    const due = all.filter(({ entry }) => !pauseOf(entry.job));
    // Dots of the same minute are offset alternately to the right and left.
    /** @type {Map<number, number>} */
    const seen = new Map();
    const dots = all.slice(0, maxDots).map((dot) => {
      const n = seen.get(Math.floor(dot.at / minute)) ?? 0;
      seen.set(Math.floor(dot.at / minute), n + 1);
      return { ...dot, aside: 11 * Math.ceil(n / 2) * (n % 2 ? 1 : -1) };
    });
    this.#placed = dots;
    replace(
      this.#dots,
      ...dots.map(({ entry, at }) =>
        svg(
          'circle',
          {
            class: `is-${entry.failing ? 'failed' : entry.health}`,
            r: 4.5,
            'data-job': entry.job.name,
            'data-open': entry.job.name,
          },
          svg('title', {}, `${entry.job.name}, ${format.utc(at)}${pauseOf(entry.job) ? ', but paused' : ''}`),
        ),
      ),
    );
    setAttribute(
      this.#drawing,
      'aria-label',
      `${format.count(due.length, 'job')} will fire; the table lists the next ones.`,
    );
    const shown = JSON.stringify(
      due.slice(0, maxRows).map(({ entry: { job, health, failing }, at }) => [job.name, health, failing, at]),
    );
    if (shown !== this.#shown) {
      this.#shown = shown;
      const focused = this.#list.contains(document.activeElement)
        ? document.activeElement?.getAttribute('data-open')
        : null;
      replace(this.#list, ...list(due), ...busiestMinutes(due));
      /** @type {HTMLElement|undefined} */ (
        [...this.#list.querySelectorAll('button')].find((el) => el.dataset['open'] === focused)
      )?.focus();
    }
    this.#tick();
  }

  #tick() {
    const now = store.now();
    const [x, y] = point(now, reach);
    setAttribute(this.#hand, 'x2', x);
    setAttribute(this.#hand, 'y2', y);
    [...this.#dots.children].forEach((dot, i) => {
      const { at, aside } = this.#placed[i] ?? { at: 0, aside: 0 };
      const [cx, cy] = point(at, radius(at - now), aside);
      setAttribute(dot, 'cx', cx);
      setAttribute(dot, 'cy', cy);
      dot.classList.toggle('soon', at - now < minute);
    });
    for (const cell of this.#list.querySelectorAll('[data-at]')) {
      setText(cell, format.countdown(Number(cell.getAttribute('data-at')) - now));
    }
  }
}

/** @param {{entry: Entry, at: number}[]} due */
function list(due) {
  const now = store.now();
  return [
    h('h2', {}, 'Next firings'),
    due.length === 0
      ? h('p', { class: 'dim' }, 'No job will fire.')
      : h(
          'table',
          { class: 'list', 'data-testid': 'due-table' },
          tableHead(['In', 'At', 'Job', 'State']),
          h(
            'tbody',
            {},
            ...due.slice(0, maxRows).map(({ entry: { job, health, failing }, at }) => {
              const look = failing ? 'failed' : health;
              return h(
                'tr',
                {},
                h('td', { class: 'tight', 'data-at': at }),
                h('td', { class: 'tight dim', title: format.utc(at) }, format.when(at, now, true)),
                h('td', {}, h('button', { type: 'button', class: 'plain', 'data-open': job.name }, isolated(job.name))),
                h('td', { class: `tight is-${look}` }, mark(look, true), ` ${healths[look]}`),
              );
            }),
          ),
        ),
    due.length > maxRows ? h('p', { class: 'dim' }, `and ${format.count(due.length - maxRows, 'more job')}`) : null,
  ];
}

/**
 * Minutes in which many jobs begin together.
 * @param {{entry: Entry, at: number}[]} due
 */
function busiestMinutes(due) {
  /** @type {Map<number, number>} */
  const counts = new Map();
  for (const { at } of due) {
    const began = Math.floor(at / minute) * minute;
    counts.set(began, (counts.get(began) ?? 0) + 1);
  }
  const busiest = [...counts]
    .filter(([, n]) => n > 2)
    .sort((a, b) => b[1] - a[1] || a[0] - b[0])
    .slice(0, maxBusiest);
  return busiest.length === 0
    ? []
    : [
        h('h2', {}, 'Busiest minutes'),
        h(
          'ul',
          { class: 'results' },
          ...busiest.map(([at, n]) => h('li', {}, `${format.when(at, store.now())}: ${format.count(n, 'job')}`)),
        ),
      ];
}

customElements.define('fire-radar', FireRadar);
