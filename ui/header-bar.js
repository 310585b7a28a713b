// The page header: node name, navigation and connection state.

import { token } from './api.js';
import { button, h, isolated, setAttribute, setText } from './dom.js';
import { age, coarse, count, time, utc } from './format.js';
import { openHelp } from './help-sheet.js';
import { openPalette } from './palette.js';
import { openSettings } from './settings-dialog.js';
import { askToken } from './token-dialog.js';
import { store } from './store.js';
import { needsAttention } from './verdict.js';

/** @type {[string, string][]} hash, label */
const views = [
  ['jobs', 'Jobs'],
  ['runs', 'Runs'],
  ['chains', 'Chains'],
  ['nodes', 'Nodes'],
  ['timeline', 'Timeline'],
  ['actions', 'Actions'],
  ['pause', 'Pause'],
];

/** @type {Record<string, string>} */
const lights = {
  starting: 'connecting',
  live: 'live',
  polling: 'live, by polling',
  paused: 'paused',
  lost: 'no signal',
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
  #token = button('Token', () => askToken(), { hidden: true });

  connectedCallback() {
    this.append(
      h('a', { class: 'brand', href: '#jobs' }, this.#node, h('span', { class: 'product' }, 'yacron2')),
      h('nav', { class: 'views', 'aria-label': 'Views' }, ...this.#views),
      h('div', { class: 'state' }, this.#user, this.#light, this.#clock),
      h(
        'div',
        { class: 'tools' },
        button('Commands', () => openPalette(), { title: 'Command palette  Ctrl-K' }),
        button(
          'Try a schedule',
          () => {
            location.hash = 'sandbox';
          },
          { class: 'extra', title: 'Try a schedule  s', 'data-testid': 'sandbox-button' },
        ),
        this.#token,
        button('Settings', () => openSettings(), { 'data-testid': 'settings-button' }),
        button('Keys', () => openHelp(), { class: 'extra', title: 'Keys  ?' }),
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
    const limited = store.access !== null && !store.may('operate');
    const tokenMatters = token() !== '' || store.link === 'locked' || limited;
    this.#token.hidden = store.user !== '' || store.signedOut || !tokenMatters;
    this.#user.hidden = store.user === '' || store.link === 'locked';
    setText(this.#userName, store.user);
    setText(this.#token, limited ? `Token: ${store.access?.scope}` : 'Token');
    const link = store.stale && !store.signedOut ? 'lost' : store.link;
    this.#light.className = `light ${lightKinds[link] ?? 'dim'}`;
    setText(this.#light, store.signedOut ? 'signed out' : lights[link]);
    this.#title();
  }

  #tick() {
    const now = store.now();
    setText(this.#clock, `${time(now)} ${zone}`);
    this.#clock.title = `The agent's clock, in the zone of this browser\n${utc(now)}`;
    const since = store.goodAt ? `newest answer ${age(Date.now() - store.goodAt)}` : 'no answer yet';
    const skew =
      Math.abs(store.skew) > 2
        ? `\nthis browser's clock is ${coarse(Math.abs(store.skew))} ${store.skew > 0 ? 'behind' : 'ahead'}`
        : '';
    this.#light.title = since + skew;
  }

  /** Puts the most severe problem into the title, where a background tab shows it. */
  #title() {
    const bad = store.list().filter(needsAttention).length;
    const { cluster } = store;
    const halted =
      cluster?.enabled && cluster.elect_leader && !cluster.no_vote && (cluster.conflict || !cluster.quorate);
    const worst =
      store.link === 'lost'
        ? 'no signal · '
        : halted
          ? `${cluster.conflict ? 'conflict' : 'no quorum'} · `
          : bad > 0
            ? `✗ ${count(bad, 'job')} · `
            : '';
    const title = `${worst}${store.node || 'yacron2'}`;
    if (document.title !== title) {
      document.title = title;
    }
  }
}

customElements.define('header-bar', HeaderBar);
export { HeaderBar };
