// The rows of the job list.

/** @import {Entry, Group} from '../state/store.js' */
/** @import {Folded} from '../health/job-groups.js' */
/** @import {TroubledNode} from '../health/node-problems.js' */
import { jobAddress } from '../routing/fragments.js';
import { plain } from '../output/ansi.js';
import { h, isolated, redraw, replace, setAttribute, setText } from '../lib/dom.js';
import { coarse, count, listed, when } from '../lib/format.js';
import { isBlocked, pauseOf, runsNowhere } from '../health/job-health.js';
import { split } from '../api/qualified-names.js';
import { detail, scheduleText, sentence } from '../health/status-text.js';
import { mark } from '../health/status-icons.js';
import { store } from '../state/store.js';
import { drawTrend, trend } from './trend-bars.js';
import { hasProblem } from '../health/summary.js';
import { groupSentence, hostsByError } from '../health/job-groups.js';

/**
 * What a row shows. One of title, entry, node, fold and hosts is set.
 * @typedef {object} Item
 * @property {string} key the name of a job, or else a line feed, which no name has, and a label
 * @property {number} top
 * @property {number} height
 * @property {string} [title]
 * @property {Entry} [entry]
 * @property {number} [at] the position among the jobs, from 1
 * @property {boolean} [folded] the job is listed under its host or its group
 * @property {TroubledNode} [node]
 * @property {{host: string, entries: Entry[], open: boolean}} [fold]
 * @property {{entry: Folded, group: Group, stranded: number, open: boolean}} [hosts]
 */

// Up to this many nodes are drawn as squares.
const fewNodes = 5;
// On a phone, a name with more characters gets the whole width.
const shortName = 18;

/** When a job runs next, and how far away that is. @param {Entry} entry @param {number} now @returns {[string, string]} */
function next({ job, nextAt }, now) {
  if (!job.enabled || job.running) {
    return ['', ''];
  }
  const pause = pauseOf(job);
  if (pause) {
    return [pause.until ? when(pause.until, now) : '', 'after pause'];
  }
  if (runsNowhere(job)) {
    return ['', 'stopped'];
  }
  if (job.host_away) {
    return ['', 'host is away'];
  }
  if (nextAt === null) {
    return [
      '',
      job.schedule === '@reboot'
        ? 'at boot'
        : job.after
          ? 'with its chain'
          : job.schedule === 'manual'
            ? 'on request'
            : 'never',
    ];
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
      replace(
        this.element,
        all.length > 1 &&
          all.length <= fewNodes &&
          h(
            'span',
            { class: 'squares', 'aria-hidden': 'true' },
            ...all.map((node) => h('i', { class: everywhere || on.includes(node) ? 'on' : undefined })),
          ),
        isolated(text),
      );
    }
  }
}

/** The row of a job, updated in place. */
export class JobRow {
  /** @type {Entry|null} */
  entry = null;
  #cluster = store.cluster;
  #health = '';
  #sign = h('span', { class: 'sign' });
  #text = isolated('', 'text');
  #detail = h('code', {}, isolated(''));
  #nodes = new NodeMark();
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
      this.#nodes.element,
      h('span', { class: 'took' }, this.#trend),
      this.#schedule,
      h('span', { class: 'next' }, this.#at, ' ', this.#left),
    );
  }

  /** @param {Item} item */
  draw({ entry }) {
    if (!entry || (entry === this.entry && this.#cluster === store.cluster)) {
      return;
    }
    [this.entry, this.#cluster] = [entry, store.cluster];
    const { job } = entry;
    const look = entry.health;
    if (this.#health !== look) {
      this.#health = look;
      replace(this.#sign, mark(look));
    }
    const troubled = hasProblem(entry) || isBlocked(job);
    this.element.classList.toggle('trouble', troubled);
    const message = plain(detail(job));
    setText(/** @type {Element} */ (this.#detail.firstElementChild), message);
    this.#detail.hidden = message === '' || !troubled;
    const ranOn = store.everywhere(job)
      ? store.nodes.filter((node) => entry.nodes.includes(node) || job.ran_on?.includes(node))
      : entry.nodes;
    this.#nodes.draw(ranOn, store.everywhere(job) && ranOn.length === store.nodes.length);
    drawTrend(this.#trend, job.history);
    setText(this.#schedule, job.schedule);
    this.#schedule.title = scheduleText(job);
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
    setText(this.#schedule, group.schedules_differ ? 'varies by host' : entry.job.schedule);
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

/** The row of a node with a problem. */
export class NodeRow {
  element = h('li', { class: 'row trouble', 'data-testid': 'node-row' });

  /** @param {Item} item */
  draw({ node }) {
    if (node) {
      redraw(this.element, node, () => [
        h('span', { class: 'sign' }, node.warning ? mark('lost', true) : mark('failed')),
        h('a', { class: 'name', href: '#nodes' }, isolated(node.name || 'Cluster')),
        h('p', { class: 'what' }, isolated(node.text, 'text'), node.detail && h('code', {}, isolated(node.detail))),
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
