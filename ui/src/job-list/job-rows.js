// The rows of the job list.

/** @import {Entry, Group} from '../state/store.js' */
/** @import {ChainSummary} from '../chains/chain-summary.js' */
/** @import {Job} from '../api/types.js' */
/** @import {Folded} from '../health/job-groups.js' */
/** @import {TroubledNode} from '../health/node-problems.js' */
import { chainSentence, stepLooks } from '../chains/chain-summary.js';
import { decisionButtons } from '../actions/perform.js';
import { briefly } from '../schedule/brief.js';
import { chainAddress, jobAddress } from '../routing/fragments.js';
import { plain } from '../output/ansi.js';
import { h, isolated, redraw, replace, setAttribute, setText } from '../lib/dom.js';
import { coarse, count, listed, when } from '../lib/format.js';
import { isBlocked, pauseOf, runsNowhere, skipsFirings } from '../health/job-health.js';
import { split } from '../api/qualified-names.js';
import { forPage } from '../lib/agent-text.js';
import { detail, scheduleText, sentence, zoneOf } from '../health/status-text.js';
import { mark } from '../health/status-icons.js';
import { store } from '../state/store.js';
import { drawTrend, trend } from './trend-bars.js';
import { hasProblem } from '../health/summary.js';
import { groupSentence, hostsByError } from '../health/job-groups.js';

/**
 * What a row shows. One of title, entry, node, fold, hosts and chain is set.
 * @typedef {object} Item
 * @property {string} key the name of a job, or else a line feed, which no name has, and a label
 * @property {number} top
 * @property {number} height
 * @property {string} [title]
 * @property {Entry} [entry]
 * @property {number} [at] the position among the jobs, from 1
 * @property {boolean} [folded] the job is listed under its host, its group or its chain
 * @property {TroubledNode} [node]
 * @property {{host: string, entries: Entry[], open: boolean}} [fold]
 * @property {{entry: Folded, group: Group, stranded: number, open: boolean}} [hosts]
 * @property {ChainSummary & {open: boolean}} [chain]
 */

// The row of a chain has room for this many marks, which include that of the most urgent step.
const maxMarks = 30;
const readerZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
// On a phone, a name with more characters gets the whole width.
const shortName = 18;

/** When a job runs next, and how far away that is. @param {Entry} entry @param {number} now @returns {[string, string]} */
function next({ job, nextAt }, now) {
  if (!job.enabled || job.running) {
    return ['', ''];
  }
  if (pauseOf(job)) {
    return ['', 'after the pause'];
  }
  if (runsNowhere(job) || store.lacksLeader(job)) {
    return ['', 'stopped'];
  }
  if (job.host_away) {
    return ['', 'host is away'];
  }
  if (skipsFirings(job)) {
    return ['', 'blocked'];
  }
  if (nextAt === null) {
    return ['', job.after || job.schedule === 'manual' || job.schedule === '@reboot' ? '' : 'never'];
  }
  const left = (nextAt - now) / 1000;
  return left <= 0 ? ['now', ''] : [when(nextAt, now), left < 3600 ? `in ${coarse(Math.ceil(left))}` : ''];
}

/** Shows a schedule in words. The style sheet shows the expression instead on hover or focus. @param {HTMLElement} cell @param {Job} job */
function drawSchedule(cell, job) {
  redraw(cell, [job.schedule, zoneOf(job)], () => {
    const words = briefly(job.schedule, zoneOf(job), readerZone);
    return job.after || words === job.schedule ? [job.schedule] : [h('span', {}, words), h('code', {}, job.schedule)];
  });
  cell.title = scheduleText(job);
}

/** Names the nodes on which a job runs, or ran last. @param {Entry} entry */
function ranOn({ job, nodes }) {
  const everywhere = store.everywhere(job);
  const on = everywhere ? store.nodes.filter((node) => nodes.includes(node) || job.ran_on?.includes(node)) : nodes;
  if (everywhere && on.length === store.nodes.length) {
    return 'every node';
  }
  return on.length > 2 ? `${on[0]} and ${on.length - 1} more` : on.join(', ');
}

/** The row of a job, updated in place. */
export class JobRow {
  /** @type {Entry|null} */
  entry = null;
  #cluster = store.cluster;
  #folded = false;
  #health = '';
  #sign = h('span', { class: 'sign' });
  #text = isolated('', 'text');
  #detail = h('code', {}, isolated(''));
  #nodes = h('span', { class: 'nodes' });
  #decision = h('span', { class: 'decision' });
  #trend = trend();
  #schedule = h('span', { class: 'schedule' });
  #at = h('strong', {});
  #left = h('span', {});

  /** @param {string} name */
  constructor(name) {
    this.element = h(
      'li',
      { class: name.length > shortName ? 'row long' : 'row', 'data-testid': 'job-row', 'data-job': name },
      this.#sign,
      h('a', { class: 'name', href: jobAddress(name), title: name }, isolated(name)),
      h('p', { class: 'what' }, this.#text, this.#detail),
      this.#nodes,
      h('span', { class: 'took' }, this.#trend),
      this.#schedule,
      h('span', { class: 'next' }, this.#at, ' ', this.#left),
      this.#decision,
    );
  }

  /** @param {Item} item */
  draw({ entry, folded = this.#folded }) {
    if (!entry || (entry === this.entry && this.#cluster === store.cluster && this.#folded === folded)) {
      return;
    }
    [this.entry, this.#cluster, this.#folded] = [entry, store.cluster, folded];
    const { job } = entry;
    const look = entry.health;
    if (this.#health !== look) {
      this.#health = look;
      replace(this.#sign, mark(look));
    }
    const troubled = hasProblem(entry) || (isBlocked(job) && !folded);
    this.element.classList.toggle('trouble', troubled);
    const message = plain(detail(job));
    setText(/** @type {Element} */ (this.#detail.firstElementChild), message);
    this.#detail.hidden = message === '' || !troubled;
    redraw(this.#nodes, ranOn(entry), () => [isolated(ranOn(entry))]);
    drawTrend(this.#trend, job.history);
    drawSchedule(this.#schedule, job);
    const round = job.awaiting?.[0];
    redraw(this.#decision, round ?? '', () => (round ? decisionButtons(job.name, round) : []));
    this.tick(store.now());
  }

  /** @param {number} now */
  tick(now) {
    if (this.entry) {
      const { job } = this.entry;
      const text = sentence(job, now);
      setText(this.#text, text);
      this.#text.title = text;

      const [at, left] = next(this.entry, now);
      setText(this.#at, at);
      setText(this.#left, left);
    }
  }
}

/** The row that stands for a job that many hosts have. It unfolds the rows of the hosts. */
export class HostsRow {
  /** @type {Entry|null} */
  #sample = null;
  #sign = h('span', { class: 'sign' });
  #text = isolated('', 'text');
  #detail = h('code', {}, isolated(''));
  #hosts = h('span', { class: 'nodes' });
  #trend = trend();
  #schedule = h('span', { class: 'schedule' });
  #next = h('strong', {});
  #button;

  /**
   * @param {string} name
   * @param {() => void} toggle
   */
  constructor(name, toggle) {
    this.#button = h('button', { type: 'button', class: 'name', title: name, onclick: toggle }, isolated(name));
    this.element = h(
      'li',
      {
        class: name.length > shortName ? 'row grouped long' : 'row grouped',
        'data-testid': 'hosts-row',
        'data-group': name,
      },
      this.#sign,
      this.#button,
      h('p', { class: 'what' }, this.#text, this.#detail),
      this.#hosts,
      h('span', { class: 'took' }, this.#trend),
      this.#schedule,
      h('span', { class: 'next' }, this.#next),
    );
  }

  /** @param {Item} item */
  draw({ hosts }) {
    if (!hosts) {
      return;
    }
    const { entry, group, stranded, open } = hosts;
    const troubled = hasProblem(entry) || isBlocked(entry.job);
    const typical = hostsByError(entry)[0]?.[0];
    const message = troubled && typical ? plain(detail(typical.job)) : '';
    const text = groupSentence(entry, group) + (stranded > 0 ? ` Will not run on ${stranded}.` : '');
    setAttribute(this.#button, 'aria-expanded', open);
    this.element.classList.toggle('trouble', troubled);
    redraw(this.#sign, entry.health, () => [mark(entry.health)]);
    setText(this.#text, text);
    this.#text.title = text;
    setText(/** @type {Element} */ (this.#detail.firstElementChild), message);
    this.#detail.hidden = message === '';
    setText(this.#hosts, count(group.hosts.length, 'host'));
    drawTrend(this.#trend, entry.job.history);
    drawSchedule(this.#schedule, group.schedules_differ ? { ...entry.job, schedule: 'Varies by host' } : entry.job);
    this.#sample = group.schedules_differ ? null : group.sample;
    this.tick(store.now());
  }

  /** @param {number} now */
  tick(now) {
    // The sample is not fetched again after each run.
    const nextAt = this.#sample?.nextAt ?? 0;
    setText(this.#next, nextAt > now ? when(nextAt, now) : '');
  }
}

/** The row that stands for a chain. It has a mark for each step, and unfolds the rows of the steps. */
export class ChainRow {
  /** @type {ChainSummary|undefined} */
  #chain;
  #sign = h('span', { class: 'sign' });
  #name = h('a', { class: 'name' });
  #text = isolated('', 'text');
  #schedule = h('span', { class: 'schedule' });
  #at = h('strong', {});
  #left = h('span', {});
  #button;

  /**
   * @param {string} first the name of the chain's first job
   * @param {() => void} toggle
   */
  constructor(first, toggle) {
    this.#button = h('button', { type: 'button', class: 'steps', onclick: toggle });
    this.#name.href = chainAddress(first);
    this.element = h(
      'li',
      {
        class: first.length > shortName ? 'row chain long' : 'row chain',
        'data-testid': 'chain-row',
        'data-job': first,
      },
      this.#sign,
      this.#name,
      h('p', { class: 'what' }, this.#text, this.#button),
      this.#schedule,
      h('span', { class: 'next' }, this.#at, ' ', this.#left),
    );
  }

  /** @param {Item} item */
  draw({ chain }) {
    if (!chain) {
      return;
    }
    this.#chain = chain;
    const { label, steps, lead, open } = chain;
    const skipped = Math.max(0, steps.indexOf(lead) + 1 - maxMarks);
    const looks = stepLooks(chain).slice(skipped, skipped + maxMarks);
    redraw(this.#sign, lead.health, () => [mark(lead.health)]);
    redraw(this.#name, label, () => [isolated(label)]);
    redraw(this.#button, [steps.length, looks], () => [
      `Chain of ${steps.length} steps`,
      ...looks.map((look) => mark(look)),
    ]);
    setAttribute(this.#button, 'aria-expanded', open);
    this.element.classList.toggle('urgent', hasProblem(lead));
    drawSchedule(this.#schedule, steps[0].job);
    this.tick(store.now());
  }

  /** @param {number} now */
  tick(now) {
    if (this.#chain) {
      const text = chainSentence(this.#chain, now);
      setText(this.#text, text);
      this.#text.title = text;

      const [at, left] = next(this.#chain.steps[0], now);
      setText(this.#at, at);
      setText(this.#left, left);
    }
  }
}

/** The row of a node with a problem. */
export class NodeRow {
  element = h('li', { class: 'row trouble', 'data-testid': 'node-row' });

  /** @param {Item} item */
  draw({ node }) {
    if (node) {
      redraw(this.element, node, () => [
        h('span', { class: 'sign' }, node.warning ? mark('lost', true) : mark('failed')),
        h('a', { class: 'name', href: '#nodes' }, isolated(node.name || 'Cluster')),
        h(
          'p',
          { class: 'what' },
          isolated(node.text, 'text'),
          node.detail && h('code', {}, isolated(forPage(node.detail, store.now()))),
        ),
      ]);
    }
  }

  tick() {
    /* it changes with the cluster alone */
  }
}

/** The heading of a group. */
export class TitleRow {
  element = h('li', { class: 'group' }, h('h2', {}));

  /** @param {Item} item */
  draw({ title }) {
    setText(/** @type {Element} */ (this.element.firstElementChild), title ?? '');
  }

  tick() {
    /* it never changes */
  }
}

/** The row that stands for the healthy crontab entries of a host, or for the jobs that wait for it. */
export class FoldRow {
  #text = isolated('', 'text');
  #button;

  /**
   * @param {string} host
   * @param {() => void} toggle
   */
  constructor(host, toggle) {
    this.#button = h('button', { type: 'button', class: 'name', onclick: toggle }, isolated(host));
    this.element = h(
      'li',
      { class: 'row fold', 'data-testid': 'fold-row', 'data-host': host },
      h('span', { class: 'sign' }),
      this.#button,
      h('p', { class: 'what' }, this.#text),
    );
  }

  /** @param {Item} item */
  draw({ fold }) {
    if (fold) {
      const names = fold.entries.map(({ job }) => split(job.name).name);
      setAttribute(this.#button, 'aria-expanded', fold.open);
      const stopped = hasProblem(fold.entries[0]);
      const amount = stopped ? `${count(names.length, 'job')} will not run` : count(names.length, 'entry', 'entries');
      this.element.classList.toggle('stopped', stopped);
      setText(this.#text, `${amount}: ${listed(names)}`);
    }
  }

  tick() {
    /* it changes with the jobs alone */
  }
}
