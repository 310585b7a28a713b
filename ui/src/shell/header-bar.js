// The page header: node name, navigation and connection state.

import { token } from '../api/client.js';
import { button, h, isolated, setAttribute, setText } from '../lib/dom.js';
import { age, coarse, listed, time, utc } from '../lib/format.js';
import { openHelp } from './shortcuts-dialog.js';
import { indicators } from './header-indicators.js';
import { menu } from '../widgets/menu.js';
import { openPalette } from './command-palette.js';
import { openSettings } from './settings-dialog.js';
import { askToken } from './token-dialog.js';
import { store } from '../state/store.js';
import { attention } from '../health/summary.js';

/** @type {[string, string][]} hash, label */
const views = [
  ['jobs', 'Jobs'],
  ['runs', 'Runs'],
  ['chains', 'Chains'],
  ['nodes', 'Nodes'],

  ['pause', 'Pause'],
];

/** @type {Record<string, string>} */
const lights = {
  starting: 'connecting',
  live: 'live',
  polling: 'polling',
  paused: 'paused',
  lost: 'no connection',
  locked: 'token needed',
};

/** @type {Record<string, string>} */
const lightKinds = {
  live: 'is-ok',
  polling: 'is-ok',
  paused: 'is-paused',
  lost: 'is-failed off',
  locked: 'is-warning off',
};

// The reader's zone in short: "Berlin", "UTC".
const zone = (Intl.DateTimeFormat().resolvedOptions().timeZone ?? '').split('/').at(-1)?.replaceAll('_', ' ') ?? '';

class HeaderBar extends HTMLElement {
  #node = h('span', { class: 'node' }, isolated(''));
  #views = views.map(([id, label]) => h('a', { href: `#${id}`, 'data-testid': `view-${id}` }, label));
  #light = h('span', { class: 'light', 'data-testid': 'link-state' });
  #clock = h('time', { class: 'clock mono dim', title: "The agent's clock" });
  #userName = isolated('');
  #user = h('span', { class: 'user dim', hidden: true }, 'Signed in as ', this.#userName);
  #scope = h('span', { class: 'scope dim', hidden: true });
  #token = button('API token', () => askToken(), { hidden: true });

  connectedCallback() {
    this.append(
      h('a', { class: 'brand', href: '#jobs' }, this.#node, h('span', { class: 'product' }, 'yacron2')),
      h('nav', { class: 'views', 'aria-label': 'Pages' }, ...this.#views),
      this.#scope,
      h('div', { class: 'state' }, indicators(), this.#user, this.#light, this.#clock),
      ...menu(
        'menu',
        'Menu',
        h('a', { href: '#upcoming', 'data-testid': 'view-upcoming' }, 'Upcoming firings'),
        h('a', { href: '#actions', 'data-testid': 'view-actions' }, 'Action log'),
        h('a', { href: '#tv' }, 'Wallboard'),
        h('a', { href: '#sandbox', 'data-testid': 'sandbox-button' }, 'Try a schedule'),
        h('hr'),
        button('Command palette', openPalette, { title: 'Ctrl-K' }),
        button('Keyboard shortcuts', openHelp),
        button('Settings', openSettings, { 'data-testid': 'settings-button' }),
        this.#token,
      ),
    );
    for (const topic of /** @type {const} */ (['link', 'cluster', 'access', 'events'])) {
      store.on(topic, () => this.#draw());
    }
    store.on('jobs', () => this.#title());
    store.on('tick', () => this.#tick());
    this.#draw();
    this.#tick();
  }

  /** @param {string} view */
  current(view) {
    views.forEach(([id], i) =>
      setAttribute(/** @type {Element} */ (this.#views[i]), 'aria-current', id === view ? 'page' : undefined),
    );
  }

  #draw() {
    setText(/** @type {Element} */ (this.#node.firstElementChild), store.node || 'yacron2');
    /** @type {HTMLElement} */ (this.querySelector('.product')).hidden = store.node === '';
    const { scope, jobs } = store.access ?? {};
    const limited = store.access !== null && (!store.may('operate') || jobs !== undefined);
    const tokenMatters = token() !== '' || store.link === 'locked' || limited;
    this.#token.hidden = store.user !== '' || store.signedOut || !tokenMatters;
    this.#user.hidden = store.user === '' || store.link === 'locked';
    setText(this.#userName, store.user);
    this.#scope.hidden = !limited || (this.#token.hidden && !jobs);
    setText(this.#scope, `${store.user ? 'Access' : 'Token'}: ${scope}${jobs ? `, only ${listed(jobs)}` : ''}`);
    const link = store.stale && !store.signedOut ? 'lost' : store.link;
    this.#light.className = `light ${lightKinds[link] ?? 'dim'}`;
    setText(this.#light, store.signedOut ? 'signed out' : lights[link]);
    this.#title();
  }

  #tick() {
    const now = store.now();
    setText(this.#clock, `${time(now)} ${zone}`);
    this.#clock.title = `The agent's clock, in this browser's time zone\n${utc(now)}`;
    const since = store.goodAt ? `last response ${age(Date.now() - store.goodAt)}` : 'no response yet';
    const skew =
      Math.abs(store.skew) > 2
        ? `\nthis browser's clock is ${coarse(Math.abs(store.skew))} ${store.skew > 0 ? 'behind' : 'ahead'}`
        : '';
    this.#light.title = since + skew;
  }

  /** Puts the most severe problem into the title, where a background tab shows it. */
  #title() {
    const { words } = attention();
    const { cluster } = store;
    const halted =
      cluster?.enabled && cluster.elect_leader && !cluster.no_vote && (cluster.conflict || !cluster.quorate);
    const worst =
      store.link === 'lost'
        ? 'no connection · '
        : halted
          ? `${cluster.conflict ? 'conflict' : 'no quorum'} · `
          : words && `✗ ${words} · `;
    const title = `${worst}${store.node || 'yacron2'}`;
    if (document.title !== title) {
      document.title = title;
    }
  }
}

customElements.define('header-bar', HeaderBar);
export { HeaderBar };
