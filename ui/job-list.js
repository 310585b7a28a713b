// All jobs of the cluster, those with problems first. Only visible rows are rendered, so the DOM
// stays small with 10,000 jobs.

/** @import {Health} from './health.js' */
/** @import {Entry} from './store.js' */
/** @import {Peer} from './types.js' */
import { jobAddress } from './addresses.js';
import { plain } from './ansi.js';
import { drawDayLine } from './day-line.js';
import { button, h, isolated, redraw, replace, setAttribute, setText } from './dom.js';
import { coarse, count, when } from './format.js';
import { FoundLines } from './found-lines.js';
import { anyPause, healths, lookOf, pauseOf, runningFor, unusual, usual } from './health.js';
import { detail, sentence } from './job-words.js';
import { labelled, mark } from './marks.js';
import { roleOf, statuses } from './members.js';
import { openMitigation } from './mitigation.js';
import { openTail } from './multi-tail.js';
import { RowMoves } from './places.js';
import { ignoreClickAfterMove, reactionTime } from './steady.js';
import { store } from './store.js';
import { drawTrend, trend } from './trend.js';
import { agreement, headline, needsAttention, unhealthyPeers } from './verdict.js';

/** @typedef {{text: string, show: string, node: string}} Query */
/** @typedef {{key: string, top: number, height: number, title?: string, entry?: Entry, at?: number, peer?: Peer}} Item key: the name of a job, or else a line feed, which no name has, and a label; at: among the jobs, from 1 */

/** @type {Record<string, [string, (entry: Entry) => boolean]>} */
const shows = {
  all: ['All', () => true],
  failed: ['Failing', (entry) => entry.failing],
  missed: ['Missed', (entry) => entry.job.missed !== undefined],
  late: ['Late', (entry) => entry.health === 'late' || entry.job.overdue !== undefined],
  running: ['Running', (entry) => entry.job.running],
  paused: ['Paused', (entry) => anyPause(entry.job) !== undefined],
};

const groups = ['', 'Acknowledged', 'Other jobs', 'Disabled'];
// Pixels rendered outside the viewport, so that scrolling shows no gaps.
const margin = 400;
// Rows are not reordered until the pointer has been still for this many milliseconds.
const reorderDelay = 1500;
// Up to this many nodes are drawn as squares.
const fewNodes = 5;
// More nodes with problems would push the failing jobs off the screen.
const listedNodes = 3;
// On a phone, a name with more characters gets the whole width.
const shortName = 18;

/**
 * Identifies the current problem of a job, for acknowledging it.
 * @param {Entry} entry
 */
const problemKey = ({ job }) => `${job.name} ${job.last_run?.run_id ?? ''} ${job.missed?.firing ?? ''} ${job.owed?.first ?? ''}`;

/** When a job runs next, and how far away that is. @param {Entry} entry @param {number} now @returns {[string, string]} */
function next({ job, nextAt }, now) {
  if (!job.enabled || job.running) {
    return ['', ''];
  }
  const pause = pauseOf(job);
  if (pause) {
    return [pause.until ? when(pause.until, now) : '', 'after pause'];
  }
  if (nextAt === null) {
    return ['', job.schedule === '@reboot' ? 'at boot' : job.after ? job.schedule : job.schedule === 'manual' ? 'on request' : 'never'];
  }
  const left = (nextAt - now) / 1000;
  return left <= 0 ? ['now', ''] : [when(nextAt, now), left < 3600 ? `in ${coarse(Math.ceil(left))}` : ''];
}

/** A square for each node, always in the same order, and its name. */
class NodeMark {
  element = h('span', { class: 'nodes' });
  #drawn = '';

  /** @param {string[]} on @param {boolean} everywhere */
  draw(on, everywhere) {
    const all = store.nodes;
    const key = `${on} ${everywhere} ${all}`;
    if (this.#drawn !== key) {
      this.#drawn = key;
      const text = everywhere ? 'every node' : on.length > 2 ? `${on[0]} and ${on.length - 1} more` : on.join(', ');
      replace(this.element, all.length > 1 && all.length <= fewNodes && h('span', { class: 'squares', 'aria-hidden': 'true' },
        ...all.map((node) => h('i', { class: everywhere || on.includes(node) ? 'on' : undefined }))), isolated(text));
    }
  }
}

/** The row of a job, updated in place. */
class JobRow {
  /** @type {Entry|null} */
  entry = null;
  #cluster = store.cluster;
  #health = '';
  #sign = h('span', { class: 'sign' });
  #text = isolated('', 'text');
  #detail = h('code', {}, isolated(''));
  #nodes = new NodeMark();
  #trend = trend();
  #ratio = h('strong', { class: 'ratio' });
  #at = h('strong', {});
  #left = h('span', {});

  /** @param {string} name */
  constructor(name) {
    this.element = h('li', { class: name.length > shortName ? 'row long' : 'row', 'data-testid': 'job-row', 'data-job': name },
      this.#sign, h('a', { class: 'name', href: jobAddress(name), title: name }, isolated(name)),
      h('p', { class: 'what' }, this.#text, this.#detail), this.#nodes.element,
      h('span', { class: 'took' }, this.#trend, this.#ratio), h('span', { class: 'next' }, this.#at, ' ', this.#left));
  }

  /** @param {Item} item */
  draw({ entry }) {
    if (!entry || (entry === this.entry && this.#cluster === store.cluster)) {
      return;
    }
    [this.entry, this.#cluster] = [entry, store.cluster];
    const { job } = entry;
    const look = lookOf(entry);
    if (this.#health !== look) {
      this.#health = look;
      replace(this.#sign, mark(look));
    }
    this.element.classList.toggle('trouble', needsAttention(entry));
    const message = plain(detail(job));
    setText(/** @type {Element} */ (this.#detail.firstElementChild), message);
    this.#detail.hidden = message === '' || !needsAttention(entry);
    const ranOn = store.everywhere(job) ? store.nodes.filter((node) => entry.nodes.includes(node) || job.ran_on?.includes(node)) : entry.nodes;
    this.#nodes.draw(ranOn, store.everywhere(job) && ranOn.length === store.nodes.length);
    drawTrend(this.#trend, job.history);
    this.tick(store.now());
  }

  /** @param {number} now */
  tick(now) {
    if (this.entry) {
      const { job } = this.entry;
      const text = sentence(job, now);
      setText(this.#text, text);
      this.#text.title = text;
      const times = unusual(runningFor(job, now) ?? job.last_run?.duration, usual(job.history));
      setText(this.#ratio, times === null ? '' : `${times.toFixed(1)} × usual`);
      const [at, left] = next(this.entry, now);
      setText(this.#at, at);
      setText(this.#left, left);
    }
  }
}

/** The row of an unhealthy peer. */
class NodeRow {
  element = h('li', { class: 'row trouble', 'data-testid': 'node-row' });

  /** @param {Item} item */
  draw({ peer }) {
    if (peer) {
      const { words } = statuses[peer.status];
      replace(this.element, h('span', { class: 'sign' }, mark('failed')), h('a', { class: 'name', href: '#nodes' }, isolated(peer.node_name ?? peer.host)),
        h('p', { class: 'what' }, isolated(`The node ${words}.`, 'text'), peer.last_error ? h('code', {}, isolated(peer.last_error)) : null));
    }
  }

  tick() { /* it changes with the cluster alone */ }
}

/** The heading of a group. */
class TitleRow {
  element = h('li', { class: 'group' }, h('h2', {}));

  /** @param {Item} item */
  draw({ title }) {
    setText(/** @type {Element} */ (this.element.firstElementChild), title ?? '');
  }

  tick() { /* it never changes */ }
}

export class JobList extends HTMLElement {
  /** @type {Query} */
  query = { text: '', show: 'all', node: '' };
  /** The jobs that are shown, in order. @type {Entry[]} */
  shown = [];
  chosen = '';

  /** @type {Item[]} */
  #items = [];
  /** @type {Map<string, JobRow|NodeRow|TitleRow>} */
  #rows = new Map();
  /** Keys of the acknowledged problems. */
  #acknowledged = new Set();
  #moved = -Infinity;
  #due = false;
  #drawing = false;
  #moves = new RowMoves(reactionTime);

  #head = h('h1', { tabindex: '-1', 'data-testid': 'headline' });
  #lead = h('p', { class: 'lead' });
  #day = h('div', { class: 'day-line', 'aria-hidden': 'true' });
  #filter = h('input', {
    type: 'search', placeholder: 'Find jobs or output  /', 'aria-label': 'Find by name, command or output', autocomplete: 'off', spellcheck: 'false',
    'data-testid': 'filter-input', oninput: () => this.set({ text: this.#filter.value }),
  });
  #shows = Object.entries(shows).map(([show, [label]]) => button(label, () => this.set({ show }), { class: 'show', 'aria-pressed': 'false', 'data-testid': `show-${show}` }));
  #node = h('select', { 'aria-label': 'Node', 'data-testid': 'node-select', onchange: () => this.set({ node: this.#node.value }) });
  #tail = button('Tail', () => openTail(this.#failing()), { title: 'Follow the output of failing jobs', 'data-testid': 'tail-button' });
  #mitigate = button('Start or stop …', () => openMitigation(this.#failing()), { class: 'operates', title: 'Start or cancel failing jobs one by one', 'data-testid': 'mitigate-button' });
  #legend = h('span', { class: 'marks', 'data-testid': 'legend' });
  #rowsAt = h('ul', { class: 'rows', 'aria-label': 'Jobs' });
  #empty = h('p', { class: 'empty', hidden: true });
  #found = new FoundLines();

  connectedCallback() {
    this.append(this.#head, this.#lead, this.#day,
      h('div', { class: 'filters', role: 'toolbar', 'aria-label': 'Filter' }, this.#filter,
        h('div', { class: 'shows', role: 'group', 'aria-label': 'Show' }, ...this.#shows), this.#node, h('span', { class: 'acts' }, this.#tail, this.#mitigate)),
      h('div', { class: 'columns', 'aria-hidden': 'true' }, this.#legend, h('span', {}, 'Ran on'), h('span', {}, 'Last runs'), h('span', {}, 'Next run')),
      this.#rowsAt, this.#empty, this.#found);
    document.addEventListener('scroll', () => this.#requestDraw(), { passive: true });
    new ResizeObserver(() => this.#arrange()).observe(this.#head);
    this.#rowsAt.addEventListener('pointermove', () => {
      this.#moved = performance.now();
    }, { passive: true });
    this.#rowsAt.addEventListener('click', (event) => ignoreClickAfterMove(event, this.#moves.movedAt(rowJob(event) ?? '')), { capture: true });
    this.#rowsAt.addEventListener('focusin', (event) => {
      this.chosen = rowJob(event) ?? this.chosen;
    });
    store.on('jobs', (changed) => this.#changed(changed));
    store.on('cluster', () => this.#changed(performance.now() - this.#moved > reorderDelay ? null : new Set()));
    store.on('link', () => this.#summary());
    store.on('tick', () => this.#tick());
    addEventListener('popstate', () => this.#read());
    this.#read();
  }

  /** @param {Partial<Query>} query */
  set(query) {
    Object.assign(this.query, query);
    const search = new URLSearchParams();
    for (const [key, value] of Object.entries({ q: this.query.text, show: this.query.show === 'all' ? '' : this.query.show, node: this.query.node })) {
      if (value) {
        search.set(key, value);
      }
    }
    const text = search.toString();
    history.replaceState(history.state, '', `${location.pathname}${text && `?${text}`}${location.hash}`);
    this.#arrange();
  }

  focusFilter() {
    this.#filter.focus();
    this.#filter.select();
  }

  /** Acknowledges all current problems, so that new ones are listed first. */
  acknowledge() {
    this.#acknowledged = new Set(store.list().filter(needsAttention).map(problemKey));
    this.#arrange();
  }

  /**
   * Selects and focuses the next or previous job.
   * @param {number} by
   */
  move(by) {
    const at = this.shown.findIndex((entry) => entry.job.name === this.chosen);
    const entry = this.shown[at < 0 ? 0 : Math.min(Math.max(at + by, 0), this.shown.length - 1)];
    if (entry) {
      this.chosen = entry.job.name;
      this.focusRow();
    }
  }

  /** Scrolls to the selected row and focuses it. */
  focusRow() {
    const item = this.#items.find((one) => one.key === this.chosen);
    if (!item || this.hidden) {
      return;
    }
    const top = this.#rowsAt.getBoundingClientRect().top + item.top;
    const room = 5 * item.height;
    if (top < room || top + item.height > innerHeight) {
      scrollBy(0, top < room ? top - room : top + item.height - innerHeight + 8);
    }
    this.#draw();
    /** @type {HTMLElement|null|undefined} */ (this.#rows.get(item.key)?.element.querySelector('a'))?.focus({ preventScroll: true });
  }

  #failing() {
    return store.list().filter((entry) => entry.failing).map((entry) => entry.job.name);
  }

  /** Reads the filter from the URL. */
  #read() {
    const search = new URLSearchParams(location.search);
    const show = search.get('show') ?? '';
    this.query = { text: search.get('q') ?? '', show: Object.hasOwn(shows, show) ? show : 'all', node: search.get('node') ?? '' };
    this.#filter.value = this.query.text;
    this.#arrange();
  }

  /** @param {Set<string>|null} changed */
  #changed(changed) {
    if (changed === null || this.#items.length === 0) {
      this.#rearrange();
      return;
    }
    // Update visible rows now, and reorder them once the pointer is still.
    this.#due = true;
    for (const name of changed) {
      const [row, entry] = [this.#rows.get(name), store.entries.get(name)];
      if (row instanceof JobRow && entry) {
        row.draw({ key: name, top: 0, height: 0, entry });
      }
    }
  }

  #tick() {
    if (this.hidden) {
      return;
    }
    if (this.#due && performance.now() - this.#moved > reorderDelay) {
      this.#rearrange();
    }
    const now = store.now();
    this.#rows.forEach((row) => row.tick(now));
    this.#summary();
  }

  /** Reorders after a data change, and records which rows moved. */
  #rearrange() {
    const before = this.shown.map((entry) => entry.job.name);
    this.#arrange();
    this.#moves.arranged(before, this.shown.map((entry) => entry.job.name), performance.now());
  }

  /** The index in groups. Starting a run does not change it. @param {Entry} entry */
  #group(entry) {
    if (needsAttention(entry)) {
      return this.#acknowledged.has(problemKey(entry)) ? 1 : 0;
    }
    return entry.health === 'disabled' ? 3 : 2;
  }

  /** Filters, sorts and positions the rows. */
  #arrange() {
    this.#due = false;
    const { text, show, node } = this.query;
    const words = text.toLowerCase().split(/\s+/).filter(Boolean);
    const wanted = shows[show]?.[1] ?? (() => true);
    const ranks = ['failed', 'missed', 'late', 'lost'];
    const list = store.list()
      .filter((entry) => wanted(entry) && (!node || (store.everywhere(entry.job) && store.allows(entry.job, node)) || entry.nodes.includes(node) || entry.job.clusterOwner === node) && words.every((word) => entry.text.includes(word)))
      .map((entry) => ({ entry, group: this.#group(entry) }))
      .sort((a, b) => a.group - b.group
        || (a.group < 2 ? ranks.indexOf(lookOf(a.entry)) - ranks.indexOf(lookOf(b.entry)) : 0)
        || a.entry.order - b.entry.order);
    this.shown = list.map(({ entry }) => entry);

    const style = getComputedStyle(this);
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
    const [low, tall, title] = ['--row', '--tall', '--group'].map((name) => Math.round(parseFloat(style.getPropertyValue(name)) * rem));
    let top = 0;
    /** @type {Item[]} */
    const items = [];
    /** @param {Omit<Item, 'top'>} item */
    const put = (item) => {
      items.push({ ...item, top });
      top += item.height;
    };
    let [group, at] = [0, 0];
    const peers = show === 'all' && !text ? unhealthyPeers().filter((peer) => !node || peer.node_name === node) : [];
    peers.slice(0, listedNodes).forEach((peer) => put({ key: `\nnode ${peer.host}`, height: tall ?? 0, peer }));
    if (peers.length > listedNodes) {
      put({ key: '\nmore nodes', height: low ?? 0, title: `… and ${count(peers.length - listedNodes, 'more node')}` });
    }
    for (const one of list) {
      if (one.group !== group) {
        group = one.group;
        put({ key: `\ngroup ${group}`, height: title ?? 0, title: group === 2 && items.length === 0 ? 'Jobs' : groups[group] });
      }
      put({ key: one.entry.job.name, height: (group < 2 ? tall : low) ?? 0, entry: one.entry, at: ++at });
    }
    this.#items = items;
    this.style.setProperty('--letters', String(store.list().reduce((most, { job }) => Math.max(most, job.name.length), 0)));
    this.#rowsAt.style.height = `${top}px`;
    this.#empty.hidden = items.length > 0 || !store.loaded;
    setText(this.#empty, store.entries.size === 0 ? 'No jobs are configured.' : 'No job matches the filter.');
    this.#found.search(text.trim());
    this.#summary();
    this.#draw();
  }

  /** Updates the headline and the count of each filter. */
  #summary() {
    const list = store.list();
    const [bad, seen] = [0, 1].map((group) => list.filter((entry) => this.#group(entry) === group).length);
    setText(this.#head, headline(bad ?? 0, seen ?? 0));
    drawDayLine(this.#day, list, store.now());
    const [fine = 0, pending = 0] = ['ok', 'pending'].map((health) => list.filter((entry) => entry.health === health).length);
    setText(this.#lead, [
      fine > 0 && `${count(fine, 'job is', 'jobs are')} fine.`, pending > 0 && `${count(pending, 'job has', 'jobs have')} not run yet.`, agreement().replace(/.$/, '$&.'),
    ].filter(Boolean).join(' '));
    const used = new Set(list.map(lookOf));
    const looks = /** @type {Health[]} */ (Object.keys(healths)).filter((look) => used.has(look));
    redraw(this.#legend, looks, () => looks.map((look) => labelled(look)));
    Object.entries(shows).forEach(([show, [label, fits]], i) => {
      const b = /** @type {HTMLElement} */ (this.#shows[i]);
      const n = list.filter(fits).length;
      setText(b, `${label} ${n.toLocaleString('en')}`);
      b.classList.toggle('none', n === 0);
      setAttribute(b, 'aria-pressed', show === this.query.show);
    });
    const names = store.nodes;
    const drawn = names.map((name) => `${name} ${roleOf(store.cluster, name)}`).join();
    if (this.#node.dataset['names'] !== drawn) {
      this.#node.dataset['names'] = drawn;
      replace(this.#node, h('option', { value: '' }, 'Any node'), ...names.map((name) => h('option', { value: name }, roleOf(store.cluster, name) === 'worker' ? `${name} (worker)` : name)));
    }
    this.#node.hidden = names.length < 2;
    this.#node.value = this.query.node;
    this.#tail.hidden = this.#mitigate.hidden = !list.some((entry) => entry.failing);
  }

  #requestDraw() {
    if (!this.#drawing && !this.hidden) {
      this.#drawing = true;
      requestAnimationFrame(() => {
        this.#drawing = false;
        this.#draw();
      });
    }
  }

  /** Renders the visible rows. */
  #draw() {
    if (this.hidden) {
      return;
    }
    const above = -this.#rowsAt.getBoundingClientRect().top;
    const [from, to] = [above - margin, above + innerHeight + margin];
    let first = 0;
    for (let last = this.#items.length; first < last;) {
      const middle = (first + last) >> 1;
      const item = /** @type {Item} */ (this.#items[middle]);
      if (item.top + item.height < from) {
        first = middle + 1;
      } else {
        last = middle;
      }
    }
    /** @type {Map<string, JobRow|NodeRow|TitleRow>} */
    const rows = new Map();
    for (let i = first, item = this.#items[i]; item && item.top < to; item = this.#items[++i]) {
      const row = this.#rows.get(item.key) ?? (item.entry ? new JobRow(item.key) : item.peer ? new NodeRow() : new TitleRow());
      // The store may have a newer entry than the list.
      row.draw({ ...item, entry: item.entry && (store.entries.get(item.key) ?? item.entry) });
      row.element.style.transform = `translateY(${item.top}px)`;
      row.element.style.height = `${item.height}px`;
      if (item.entry) {
        setAttribute(row.element, 'aria-setsize', this.shown.length);
        setAttribute(row.element, 'aria-posinset', item.at);
      }
      rows.set(item.key, row);
    }
    // Keep the focused row even outside the viewport.
    const focused = document.activeElement;
    for (const [key, row] of this.#rows) {
      if (!rows.has(key) && row.element.contains(focused) && this.#items.some((item) => item.key === key)) {
        rows.set(key, row);
      }
    }
    this.#rows.forEach((row, key) => rows.get(key) === row || row.element.remove());
    this.#rows = rows;
    [...rows.values()].forEach(({ element }, i) => {
      if (this.#rowsAt.children[i] !== element) {
        this.#rowsAt.insertBefore(element, this.#rowsAt.children[i] ?? null);
      }
    });
    if (focused instanceof HTMLElement && focused !== document.activeElement && this.#rowsAt.contains(focused)) {
      focused.focus({ preventScroll: true }); // its row was moved
    }
  }

  /** Recomputes the layout after the list was hidden. */
  measure() {
    this.#arrange();
  }
}

/** The job of the row that contains the event's target. @param {Event} event */
function rowJob(event) {
  return /** @type {HTMLElement|null} */ (/** @type {Element} */ (event.target).closest('.row'))?.dataset['job'];
}

customElements.define('job-list', JobList);
