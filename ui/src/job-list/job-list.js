// All jobs of the cluster, those with problems first. Only visible rows are rendered, so the DOM
// stays small with 10,000 jobs.

/** @import {Health} from '../health/job-health.js' */
/** @import {Item} from './job-rows.js' */
/** @import {Entry} from '../state/store.js' */
/** @import {Folded} from '../health/job-groups.js' */
/** @import {ChainSummary} from '../chains/chain-summary.js' */
/** @import {Condition} from '../api/types.js' */
import { isStuck, needsAction, summarise } from '../chains/chain-summary.js';
import { drawDayLine } from './day-timeline.js';
import { button, h, redraw, replace, setAttribute, setText } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { hasLabel } from '../lib/labels.js';
import { OutputSearch } from './output-search.js';
import { anyPause, condition, healths, isBlocked, isSilenced, missingHost, problemsOf } from '../health/job-health.js';
import { byHost, orders, sorted } from './job-order.js';
import { ChainRow, FoldRow, HostsRow, JobRow, NodeRow, TitleRow } from './job-rows.js';
import { roleOf } from '../cluster/members.js';
import { repair } from '../actions/offers.js';
import { Orders } from '../actions/orders.js';
import { perform } from '../actions/perform.js';
import { undoneOf } from '../actions/undone.js';
import { openLater } from '../widgets/later-dialogs.js';
import { stopsCluster } from '../health/node-problems.js';
import { RowMoves } from './row-moves.js';
import { ignoreClickAfterMove, reactionTime } from '../widgets/misclick-guard.js';
import { store } from '../state/store.js';
import { disagreement, foldedJobs, hasProblem, headline, nodesToCheck, silencedNodes } from '../health/summary.js';
import { foldGroups, hostsWithOtherErrors } from '../health/job-groups.js';
import { split } from '../api/qualified-names.js';

/** @typedef {{text: string, show: string, node: string, label: string, sort: string}} Query */
/** @typedef {JobRow|NodeRow|TitleRow|FoldRow|HostsRow|ChainRow} Row */
/** A job, a group of hosts, or a chain in the state of its most urgent step. @typedef {Folded & {chain?: ChainSummary}} Listed */
/** @typedef {'problems'|'stranded'|'blocked'|'silenced'|'approval'|'other'|'crontabs'|'disabled'} Group */

const maxNamed = 200;

/** @param {import('../api/types.js').Job} job */
const hasUndone = (job) => undoneOf(job).length > 0;

/** @param {Entry} entry @param {Condition['kind']} kind */
const hasCondition = ({ job }, kind) => condition(job, kind) !== undefined;

/** The jobs of a missing host do not count, because the host is the problem. @param {Entry} entry */
const isStopped = (entry) => hasCondition(entry, 'stopped') && !missingHost(entry.job);

/** The filters, by their names in the URL. @type {Record<string, [string, (entry: Entry) => boolean]>} */
const shows = {
  all: ['All', () => true],
  failed: ['Failing', (entry) => hasCondition(entry, 'failing') || isStopped(entry)],
  missed: ['Missed', (entry) => hasCondition(entry, 'missed')],
  late: ['Overdue', (entry) => hasCondition(entry, 'overdue') || hasCondition(entry, 'long-running')],
  running: ['Running', (entry) => entry.job.running],
  paused: ['Paused', (entry) => anyPause(entry.job) !== undefined],
};

/** The groups in their order, with their headings. @type {[Group, string][]} */
const groups = [
  ['problems', ''],
  ['stranded', 'Jobs on hosts that are not responding'],
  ['blocked', 'Blocked steps'],
  ['silenced', 'Silenced'],
  ['approval', 'Waiting for approval'],
  ['other', 'Other jobs'],
  ['crontabs', 'Crontab entries without problems'],
  ['disabled', 'Disabled'],
];
const severities = Object.keys(healths);
// Pixels rendered outside the viewport, so that scrolling shows no gaps.
const margin = 400;
// Rows are not reordered until the pointer has been still for this many milliseconds.
const reorderDelay = 1500;
// More nodes with problems would push the failing jobs off the screen.
const listedNodes = 3;
// A longer chain does not open automatically, and lists only the steps that need attention.
const shortChain = 8;

export class JobList extends HTMLElement {
  /** @type {Query} */
  query = { text: '', show: 'all', node: '', label: '', sort: '' };
  /** The jobs that are shown, in order. @type {Entry[]} */
  shown = [];
  chosen = '';

  /** @type {Item[]} */
  #items = [];
  /** @type {Map<string, Row>} */
  #rows = new Map();
  /** The hosts whose folded jobs are listed. @type {Set<string>} */
  #unfolded = new Set();
  /** The groups whose hosts are listed. @type {Set<string>} */
  #openGroups = new Set();
  /** The chains that the user has opened or closed, by their first job. @type {Map<string, boolean>} */
  #chosenChains = new Map();
  #moved = -Infinity;
  #due = false;
  #drawing = false;
  #moves = new RowMoves(reactionTime);

  #head = h('h1', { tabindex: '-1', 'data-testid': 'headline' });
  #lead = h('p', { class: 'lead' });
  #day = h('div', { class: 'day-line', 'aria-hidden': 'true' });
  #filter = h('input', {
    type: 'search',
    placeholder: 'Search  /',
    'aria-label': 'Find by name, command or output',
    autocomplete: 'off',
    spellcheck: 'false',
    'data-testid': 'filter-input',
    oninput: () => this.set({ text: this.#filter.value }),
  });
  #shows = Object.entries(shows).map(([show, [label]]) =>
    button(label, () => this.set({ show }), { class: 'show', 'aria-pressed': 'false', 'data-testid': `show-${show}` }),
  );
  #node = h('select', {
    'aria-label': 'Node',
    'data-testid': 'node-select',
    onchange: () => this.set({ node: this.#node.value }),
  });
  #label = h('select', { 'aria-label': 'Label', onchange: () => this.set({ label: this.#label.value }) });
  #sort = h(
    'select',
    { class: 'sort', 'aria-label': 'Order', onchange: () => this.set({ sort: this.#sort.value }) },
    ...Object.entries(orders).map(([value, [label]]) => h('option', { value }, label)),
  );
  #tail = button('Tail', () => openLater('tail', this.#failing()), {
    title: 'Follow the output of the failing jobs in the list',
    'data-testid': 'tail-button',
  });
  #mitigate = button('Start or stop …', () => openLater('bulk', this.#failing()), {
    title: 'Start or cancel the failing jobs in the list, one by one',
    'data-testid': 'mitigate-button',
  });
  #repair = button('Repair …', () => perform(repair(this.#selection())), {
    title: 'Repair or dismiss the failed and missed firings of the listed jobs',
    'data-testid': 'plan-button',
  });
  #rowsAt = h('ul', { class: 'rows', 'aria-label': 'Jobs' });
  #empty = h('p', { class: 'empty', hidden: true });
  #found = new OutputSearch();
  #orders = new Orders();

  connectedCallback() {
    this.append(
      this.#head,
      this.#lead,
      this.#orders.element,
      this.#day,
      h(
        'div',
        { class: 'filters', role: 'toolbar', 'aria-label': 'Filter' },
        this.#filter,
        h('div', { class: 'shows', role: 'group', 'aria-label': 'Show' }, ...this.#shows),
        this.#node,
        this.#label,
        this.#sort,
        h('span', { class: 'acts' }, this.#tail, this.#repair, this.#mitigate),
      ),
      h(
        'div',
        { class: 'columns', 'aria-hidden': 'true' },
        ...['Job', 'Status', 'Ran on', 'Last runs', 'Schedule', 'Next run'].map((label) => h('span', {}, label)),
      ),
      this.#rowsAt,
      this.#empty,
      this.#found,
    );
    document.addEventListener('scroll', () => this.#requestDraw(), { passive: true });
    addEventListener('resize', () => this.#requestDraw());
    new ResizeObserver(() => this.#arrange()).observe(this.#head);
    this.#rowsAt.addEventListener(
      'pointermove',
      () => {
        this.#moved = performance.now();
      },
      { passive: true },
    );
    this.#rowsAt.addEventListener(
      'click',
      (event) => ignoreClickAfterMove(event, this.#moves.movedAt(rowJob(event) ?? '')),
      { capture: true },
    );
    this.#rowsAt.addEventListener('focusin', (event) => {
      this.chosen = rowJob(event) ?? this.chosen;
    });
    store.on('jobs', (changed) => this.#changed(changed));
    store.on('cluster', () => this.#changed(performance.now() - this.#moved > reorderDelay ? null : new Set()));
    store.on('link', () => this.#summary());
    store.on('access', () => this.#summary());
    store.on('tick', () => this.#tick());
    addEventListener('popstate', () => this.#read());
    this.#read();
  }

  /** @param {Partial<Query>} query */
  set(query) {
    Object.assign(this.query, query);
    const search = new URLSearchParams();
    const { text: q, show, node, label, sort } = this.query;
    for (const [key, value] of Object.entries({ q, show: show === 'all' ? '' : show, node, label, sort })) {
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
    const hasChosen = (/** @type {Item} */ { chain }) => chain?.steps.some(({ job }) => job.name === this.chosen);
    const item = this.#items.find((one) => one.key === this.chosen) ?? this.#items.find(hasChosen);
    if (!item || this.hidden) {
      return;
    }
    const top = this.#rowsAt.getBoundingClientRect().top + item.top;
    const room = 5 * item.height;
    if (top < room || top + item.height > innerHeight) {
      scrollBy(0, top < room ? top - room : top + item.height - innerHeight + 8);
    }
    this.#draw();
    /** @type {HTMLElement|null|undefined} */ (this.#rows.get(item.key)?.element.querySelector('a'))?.focus({
      preventScroll: true,
    });
  }

  /** The jobs that pass the filters now, even if the rows have not been reordered yet. All buttons act on these. */
  #selected() {
    return store.list().filter(this.#filterFor(this.query.show));
  }

  #failing() {
    const failing = this.#selected().filter((entry) => entry.failing);
    return sorted(failing, this.query.sort).map((entry) => entry.job.name);
  }

  /** The selected jobs that a repair covers. A request cannot name very many, so it then names only those with problems. */
  #repairable() {
    const jobs = this.#selected().map(({ job }) => job);
    return jobs.length > maxNamed ? jobs.filter(hasUndone) : jobs;
  }

  /** Translates the filters for a repair. The agent knows neither the search nor the states, so these need names. */
  #selection() {
    const { text, show, node, label } = this.query;
    if (text.trim() === '' && show === 'all' && node === '') {
      return { label };
    }
    const jobs = this.#repairable();
    // A node in the selection excludes the jobs that one node runs for the cluster.
    const arePerHost = jobs.filter(hasUndone).every((job) => job.host || store.everywhere(job));
    return { jobs: [...new Set(jobs.map(({ name }) => split(name).name))], label, node: arePerHost ? node : '' };
  }

  /** Reads the filter from the URL. */
  #read() {
    const search = new URLSearchParams(location.search);
    const show = search.get('show') ?? '';
    const sort = search.get('sort') ?? '';
    this.query = {
      text: search.get('q') ?? '',
      show: Object.hasOwn(shows, show) ? show : 'all',
      node: search.get('node') ?? '',
      label: search.get('label') ?? '',
      sort: Object.hasOwn(orders, sort) ? sort : '',
    };
    this.#sort.value = this.query.sort;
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
    this.#moves.arranged(
      before,
      this.shown.map((entry) => entry.job.name),
      performance.now(),
    );
  }

  #isUnfiltered() {
    const { text, show, node, label } = this.query;
    return text.trim() === '' && show === 'all' && node === '' && label === '';
  }

  /**
   * Starting a run does not change the group of a job.
   * @param {Listed} entry
   * @returns {Group}
   */
  #group(entry) {
    const folds = this.#isUnfiltered();
    if (isSilenced(entry.job)) {
      return 'silenced';
    }
    if (hasProblem(entry)) {
      return folds && missingHost(entry.job) ? 'stranded' : 'problems';
    }
    if (entry.health === 'blocked' || entry.health === 'disabled' || entry.health === 'approval') {
      return entry.health;
    }
    return folds && entry.job.crontab && !entry.paused && !entry.group ? 'crontabs' : 'other';
  }

  /** Returns the test of all filters, with one of the states. @param {string} show */
  #filterFor(show) {
    const { text, node, label } = this.query;
    const words = text.toLowerCase().split(/\s+/).filter(Boolean);
    const [, inState] = shows[show];
    return (/** @type {Entry} */ entry) =>
      inState(entry) &&
      hasLabel(entry.job, label) &&
      words.every((word) => entry.text.includes(word)) &&
      (!node || isOn(entry, node));
  }

  /** The jobs that pass the filters, in the chosen order. A job that many hosts have is one entry. @returns {Listed[]} */
  #matching() {
    const { show, node, sort } = this.query;
    const selects = this.#filterFor(show);
    const entries = store.list().filter(selects);
    if (node) {
      return sorted(entries, sort);
    }
    // The jobs of hosts that are not responding are listed under these hosts.
    const isStranded = (/** @type {Entry} */ entry) => this.#group(entry) === 'stranded';
    const others = entries.filter((entry) => !isStranded(entry));
    const folded = foldGroups(others, store.groups, (sample) => selects(sample) && !isStranded(sample));
    const all = sorted([...folded, ...entries.filter(isStranded)], sort);
    return this.#isUnfiltered() ? foldChains(all, summarise(folded.filter(({ group }) => !group))) : all;
  }

  /** Lists the rows from top to bottom, without their positions. */
  #layOut() {
    const style = getComputedStyle(this);
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
    const pixels = (/** @type {string} */ name) => Math.round(parseFloat(style.getPropertyValue(name)) * rem);
    const low = pixels('--row');
    const tall = pixels('--tall');

    const matching = this.#matching();
    const stranded = matching.filter((entry) => this.#group(entry) === 'stranded');
    let items = this.#nodeItems('problems', tall, low);
    for (const [group, heading] of groups) {
      const entries = matching.filter((entry) => this.#group(entry) === group);
      const nodes = group === 'silenced' ? this.#nodeItems(group, tall, low) : [];
      if (heading && entries.length + nodes.length > 0) {
        const title = group === 'other' && items.length === 0 ? 'Jobs' : heading;
        items.push({ key: `\ngroup ${group}`, height: pixels('--group'), title });
      }
      const troubled = group === 'problems' || group === 'silenced';
      if (troubled && !this.query.sort) {
        entries.sort((a, b) => severities.indexOf(a.health) - severities.indexOf(b.health));
      }
      const height = troubled || group === 'stranded' || group === 'blocked' ? tall : low;
      const folded = group === 'crontabs' || group === 'stranded';
      const rows = folded
        ? this.#foldItems(group, entries, low, height)
        : entries.flatMap((entry) =>
            entry.chain ? this.#chainItems(entry.chain, tall, low) : this.#itemsOf(entry, stranded, height, low),
          );
      items = items.concat(nodes, rows);
    }
    return items;
  }

  /**
   * The row of a job, followed by those of its hosts if it is a group. A closed group shows only differing errors.
   * @param {Folded} entry
   * @param {Entry[]} stranded the jobs on hosts that are not responding
   * @param {number} height
   * @param {number} low the height of a host without a problem
   * @returns {Omit<Item, 'top'>[]}
   */
  #itemsOf(entry, stranded, height, low) {
    const { group, members = [] } = entry;
    if (!group) {
      return jobItems([entry], height);
    }
    const open = this.#openGroups.has(group.name);
    const ofGroup = stranded.filter(({ job }) => job.host && split(job.name).name === group.name);
    const head = { key: `\nhosts ${group.name}`, height, hosts: { entry, group, stranded: ofGroup.length, open } };
    const heightOf = (/** @type {Entry} */ member) => (hasProblem(member) || isBlocked(member.job) ? height : low);
    return [
      head,
      ...(open ? members : hostsWithOtherErrors(entry)).flatMap((member) => jobItems([member], heightOf(member), true)),
    ];
  }

  /**
   * The row of a chain, followed by those of its steps if it is open.
   * @param {ChainSummary} chain
   * @param {number} tall
   * @param {number} low the height of a step without a problem
   * @returns {Omit<Item, 'top'>[]}
   */
  #chainItems(chain, tall, low) {
    const { steps } = chain;
    const first = steps[0].job.name;
    const chosen = this.#chosenChains.get(first);
    const open = chosen ?? (steps.length <= shortChain && steps.some(isStuck));
    const listed = open ? steps : steps.filter((step) => chosen === undefined && needsAction(step));
    return [
      { key: `\nchain ${first}`, height: tall, chain: { ...chain, open } },
      ...listed.flatMap((step) => jobItems([step], hasProblem(step) ? tall : low, true)),
    ];
  }

  /** @param {string} first the name of the chain's first job */
  #toggleChain(first) {
    const item = this.#items.find(({ chain }) => chain?.steps[0].job.name === first);
    this.#chosenChains.set(first, !item?.chain?.open);
    this.#arrange();
  }

  /**
   * @param {'problems'|'silenced'} group
   * @param {number} tall the height of a node
   * @param {number} low the height of the line that counts the rest
   */
  #nodeItems(group, tall, low) {
    const troubled = group === 'silenced' ? silencedNodes() : nodesToCheck();
    const { text, show, node, label } = this.query;
    const nodes = show === 'all' && !text && !label ? troubled.filter(({ name }) => !node || name === node) : [];
    /** @type {Omit<Item, 'top'>[]} */
    const items = nodes
      .slice(0, listedNodes)
      .map((one) => ({ key: `\nnode ${group} ${one.name}`, height: tall, node: one }));
    if (nodes.length > listedNodes) {
      items.push({
        key: `\nmore nodes ${group}`,
        height: low,
        title: `… and ${count(nodes.length - listedNodes, 'more node')}`,
      });
    }
    return items;
  }

  /**
   * @param {Group} group
   * @param {Entry[]} jobs
   * @param {number} low the height of a host
   * @param {number} height of a job
   */
  #foldItems(group, jobs, low, height) {
    return byHost(jobs).flatMap(([host, entries]) => {
      const open = this.#unfolded.has(host);
      const head = { key: `\n${group} ${host}`, height: low, fold: { host, entries, open } };
      return [head, ...jobItems(open ? entries : [], height, true)];
    });
  }

  /** @param {Set<string>} unfolded @param {string} name */
  #toggle(unfolded, name) {
    if (!unfolded.delete(name)) {
      unfolded.add(name);
    }
    this.#arrange();
  }

  /** @param {Item} item */
  #createRow({ key, entry, node, fold, hosts, chain }) {
    if (chain) {
      const first = chain.steps[0].job.name;
      return new ChainRow(first, () => this.#toggleChain(first));
    }
    if (hosts) {
      return new HostsRow(hosts.group.name, () => this.#toggle(this.#openGroups, hosts.group.name));
    }
    if (fold) {
      return new FoldRow(fold.host, () => this.#toggle(this.#unfolded, fold.host));
    }
    if (entry) {
      return new JobRow(key);
    }
    return node ? new NodeRow() : new TitleRow();
  }

  /** Filters, sorts and positions the rows. */
  #arrange() {
    store.want('list', { groups: [...this.#openGroups], host: this.query.node });
    this.#due = false;
    this.shown = [];
    this.#items = [];
    let top = 0;
    for (const item of this.#layOut()) {
      if (item.entry) {
        this.shown.push(item.entry);
      } else if (item.chain && !item.chain.open && !needsAction(item.chain.steps[0])) {
        this.shown.push(item.chain.steps[0]); // so that the keys reach a closed chain
      }
      this.#items.push({ ...item, top, at: this.shown.length });
      top += item.height;
    }
    this.style.setProperty(
      '--letters',
      String(foldedJobs().reduce((most, { job }) => Math.max(most, job.name.length), 0)),
    );
    this.#rowsAt.style.height = `${top}px`;
    this.#empty.hidden = this.#items.length > 0 || !store.loaded;
    setText(
      this.#empty,
      store.entries.size + store.groups.size === 0 ? 'No jobs are configured.' : 'No job matches the filter.',
    );
    this.#found.search(this.query.text.trim());
    this.#summary();
    this.#draw();
  }

  /** Updates the headline and the count of each filter. */
  #summary() {
    const list = foldedJobs();
    setText(this.#head, headline());
    this.#orders.show(store.loaded ? '*' : '');
    drawDayLine(this.#day, list, store.now());
    const inState = (/** @type {Health[]} */ ...states) => list.filter(({ health }) => states.includes(health)).length;
    const healthy = inState('ok', 'running', 'waiting', 'cancelled', 'skipped', 'over');
    const [approval, pending] = [inState('approval'), inState('pending')];
    setText(
      this.#lead,
      [
        healthy > 0 && !store.problems.some(stopsCluster) && `${count(healthy, 'job is', 'jobs are')} healthy.`,
        approval > 0 && `${count(approval, 'job is', 'jobs are')} waiting for approval.`,
        pending > 0 && `${count(pending, 'job has', 'jobs have')} not run yet.`,
        disagreement(),
      ]
        .filter(Boolean)
        .join(' '),
    );
    Object.entries(shows).forEach(([show, [label]], i) => {
      const b = /** @type {HTMLElement} */ (this.#shows[i]);
      const fits = this.#filterFor(show);
      const entries = store.list().filter(fits);
      const n = (this.query.node ? entries : foldGroups(entries, store.groups, fits)).length;
      setText(b, `${label} ${n.toLocaleString('en')}`);
      b.classList.toggle('none', n === 0);
      setAttribute(b, 'aria-pressed', show === this.query.show);
    });
    const names = store.nodes;
    const drawn = names.map((name) => `${name} ${roleOf(store.cluster, name)}`).join();
    if (this.#node.dataset['names'] !== drawn) {
      this.#node.dataset['names'] = drawn;
      replace(
        this.#node,
        h('option', { value: '' }, 'Any node'),
        ...names.map((name) =>
          h('option', { value: name }, roleOf(store.cluster, name) === 'worker' ? `${name} (worker)` : name),
        ),
      );
    }
    this.#node.hidden = names.length < 2;
    this.#node.value = this.query.node;
    this.#drawLabels();
    const selected = this.#selected();
    const failing = selected.filter((entry) => entry.failing);
    this.#repair.hidden = this.#repairable().length === 0;
    this.#tail.hidden = failing.length === 0;
    this.#mitigate.hidden = !failing.some(({ job }) => store.mayOperateOn(job.name));
  }

  /** Offers the labels of all jobs. The URL can also name a label that no job has. */
  #drawLabels() {
    const { label } = this.query;
    const labels = label === '' || store.labels.includes(label) ? store.labels : [...store.labels, label];
    redraw(this.#label, labels, () => ['', ...labels].map((value) => h('option', { value }, value || 'Any label')));
    this.#label.hidden = labels.length === 0;
    this.#label.value = label;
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
    /** @type {Map<string, Row>} */
    const rows = new Map();
    for (let i = first, item = this.#items[i]; item && item.top < to; item = this.#items[++i]) {
      const row = this.#rows.get(item.key) ?? this.#createRow(item);
      // The store may have a newer entry than the list.
      row.draw({ ...item, entry: item.entry && (store.entries.get(item.key) ?? item.entry) });
      row.element.style.transform = `translateY(${item.top}px)`;
      row.element.style.height = `${item.height}px`;
      if (item.entry) {
        row.element.classList.toggle('folded', item.folded === true);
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

/**
 * @param {Entry[]} entries
 * @param {number} height
 * @param {boolean} [folded]
 */
function jobItems(entries, height, folded = false) {
  return entries.map((entry) => ({ key: entry.job.name, height, entry, folded }));
}

/**
 * Replaces the steps of each chain with one entry, at the place of its first job.
 * @param {Folded[]} entries
 * @param {ChainSummary[]} chains
 * @returns {Listed[]}
 */
function foldChains(entries, chains) {
  const chainOf = new Map(chains.flatMap((chain) => chain.steps.map((step) => [step, chain])));
  return entries.flatMap((entry) => {
    const chain = chainOf.get(entry);
    if (!chain) {
      return entry;
    }
    return entry === chain.steps[0] ? { ...chain.lead, chain } : [];
  });
}

/**
 * Whether a job runs on a node, or ran there last.
 * @param {Entry} entry
 * @param {string} node
 */
function isOn({ job, nodes }, node) {
  const selectsNode = store.everywhere(job) && store.allows(job, node);
  const hasProblemThere = problemsOf(job).some((problem) => problem.node === node);
  return selectsNode || hasProblemThere || nodes.includes(node) || job.clusterOwner === node;
}

/** The job of the row that contains the event's target. @param {Event} event */
function rowJob(event) {
  return /** @type {HTMLElement|null} */ (/** @type {Element} */ (event.target).closest('.row'))?.dataset['job'];
}

customElements.define('job-list', JobList);
