// The timeline of roles, members, runs and missed firings, with the newest run of every job. Other
// tabs show the heat map, the radar and the week.

/** @import {Entry} from './store.js' */
/** @import {Lane, Interval} from './history-lanes.js' */
/** @import {Period} from './periods.js' */
import './fire-radar.js';
import './heat-map.js';
import './week-calendar.js';
import { jobAddress, runsAddress, segments } from './addresses.js';
import * as api from './api.js';
import { CostlyQuery } from './costly-query.js';
import { button, h, isolated, replace, setAttribute, setText, svg, tableHead } from './dom.js';
import * as format from './format.js';
import { withSameError, healthOfOutcome } from './health.js';
import { jobLanes, memberIntervals, roleIntervals, storedLane } from './history-lanes.js';
import { cause } from './job-words.js';
import { mark } from './marks.js';
import { day, lastNight, period } from './periods.js';
import { coverageNote } from './records.js';
import { store } from './store.js';

/** @type {[string, string][]} */
const parts = [
  ['runs', 'Runs'],
  ['outcomes', 'Outcomes'],
  ['next', 'Next firings'],
  ['week', 'Week'],
];
/** @type {Record<string, string>} */
const titles = { outcomes: 'Outcomes over time', next: 'What runs next', week: 'The next seven days' };
const minute = 60_000;
/**
 * The spans by their addresses. Those with a length are drawn from events, the others from stored records.
 * @type {Record<string, {label: string, length?: number, stored?: (now: number) => Period}>}
 */
const spans = {
  '10m': { label: '10 min', length: 10 * minute },
  '1h': { label: '1 h', length: 60 * minute },
  '6h': { label: '6 h', length: 360 * minute },
  '24h': { label: '24 h', stored: (now) => period(now - day, now) },
  night: { label: 'Last night', stored: lastNight },
};
// The fraction of the axis that lies in the future.
const ahead = 0.12;
const maxLanes = 60;
const maxRows = 300;
const width = 1000;
// In pixels, as in the style sheets.
const narrowScreen = 760;
const redraw = 5000;

class RunTimeline extends HTMLElement {
  #part = 'runs';
  #span = '10m';
  #stored = new CostlyQuery(
    () => this.#askStored(),
    () => this.#draw(),
  );
  #failing = false;
  #due = true;
  #drawn = 0;
  #parts = parts.map(([id, label]) =>
    button(
      label,
      () => {
        location.hash = `#timeline/${id}`;
      },
      { class: 'show', 'data-testid': `part-${id}` },
    ),
  );
  #spans = Object.entries(spans).map(([span, { label }]) =>
    button(
      label,
      () => {
        location.hash = `#timeline/runs/${span}`;
      },
      { class: 'show', value: span },
    ),
  );
  #only = h(
    'button',
    {
      type: 'button',
      'aria-pressed': 'false',
      onclick: () => {
        this.#failing = !this.#failing;
        setAttribute(this.#only, 'aria-pressed', this.#failing);
        this.#update();
      },
    },
    'Failing only',
  );
  #head = h('h1');
  #lanes = h('div', { class: 'lanes', role: 'group', 'aria-label': 'Timeline' });
  #list = h('div', { class: 'newest' });
  #others = {
    outcomes: document.createElement('heat-map'),
    next: document.createElement('fire-radar'),
    week: document.createElement('week-calendar'),
  };
  #tools = h(
    'div',
    { class: 'tools' },
    h('div', { class: 'shows', role: 'group', 'aria-label': 'Span' }, ...this.#spans),
    this.#only,
    h(
      'span',
      { class: 'dim legend' },
      ...[
        ['is-ok', 'ok'],
        ['is-failed', 'failed'],
        ['is-running', 'running'],
        ['is-cancelled', 'cancelled'],
      ].map(([kind = '', label = '']) => h('span', {}, h('span', { class: `swatch ${kind}` }), label)),
      '◇ next  ✕ missed',
    ),
  );
  #scroll = h(
    'div',
    { class: 'scroll', tabindex: '0', role: 'group', 'aria-label': 'What happened' },
    this.#lanes,
    this.#list,
  );

  static observedAttributes = ['hidden'];

  connectedCallback() {
    this.dataset['testid'] = 'timeline';
    this.append(
      this.#head,
      h(
        'div',
        { class: 'toolbar' },
        h('div', { class: 'shows', role: 'group', 'aria-label': 'What to show' }, ...this.#parts),
        this.#tools,
      ),
      this.#scroll,
    );
    document.addEventListener('route', () => this.#choosePart());
    addEventListener('resize', () => this.hidden || this.#draw());
    this.#choosePart();
    this.addEventListener('click', (event) => {
      const name = /** @type {Element} */ (event.target).closest('[data-open]')?.getAttribute('data-open');
      if (name) {
        const range = this.#storedPeriod();
        location.hash = range ? runsAddress('all', { job: name, ...range }) : jobAddress(name);
      }
    });
    for (const topic of /** @type {const} */ (['events', 'jobs', 'cluster'])) {
      store.on(topic, () => {
        this.#due = true;
      });
    }
    store.on('tick', () => {
      // Replacing an element while it is pressed would lose the click.
      if (!this.hidden && this.#part === 'runs' && !this.matches(':active') && this.#isDue()) {
        this.#update();
      }
    });
  }

  attributeChangedCallback() {
    if (!this.isConnected || this.childElementCount === 0) {
      return;
    }
    // The other tabs fetch data while attached, so attach only the visible one.
    for (const [id, part] of Object.entries(this.#others)) {
      if (this.hidden || id !== this.#part) {
        part.remove();
      } else if (!part.isConnected) {
        this.#scroll.append(part);
      }
    }
    if (!this.hidden) {
      this.#update();
    }
  }

  /** Reads the tab and the span from the URL fragment, such as #timeline/runs/night. */
  #choosePart() {
    const [view, id, span] = segments();
    if (view === 'timeline' && parts.some(([part]) => part === id)) {
      this.#part = id ?? '';
    }
    if (view === 'timeline' && Object.hasOwn(spans, span)) {
      this.#span = span;
    }
    this.#spans.forEach((choice) => setAttribute(choice, 'aria-pressed', choice.value === this.#span));
    parts.forEach(([part], i) =>
      setAttribute(/** @type {Element} */ (this.#parts[i]), 'aria-pressed', part === this.#part),
    );
    this.#tools.hidden = this.#lanes.hidden = this.#part !== 'runs';
    this.#list.hidden = this.#lanes.hidden || this.#storedPeriod() !== undefined;
    this.attributeChangedCallback();
  }

  /** The period that is shown, if it is drawn from stored records. */
  #storedPeriod() {
    return this.#part === 'runs' ? spans[this.#span].stored?.(store.now()) : undefined;
  }

  #askStored() {
    const status = this.#failing ? 'failure,missed,lost' : '';
    return api.timeline(new URLSearchParams({ ...this.#storedPeriod(), status, limit: String(maxLanes) }));
  }

  #isDue() {
    const age = Date.now() - this.#drawn;
    return this.#storedPeriod() ? age > minute : this.#due || age > redraw;
  }

  #update() {
    this.#stored.update(this.#storedPeriod() ? `${this.#span} ${this.#failing}` : '');
    this.#draw();
  }

  #draw() {
    // Restore the keyboard focus after the redraw.
    const focused =
      this.#list.contains(document.activeElement) || this.#lanes.contains(document.activeElement)
        ? document.activeElement?.getAttribute('data-open')
        : null;
    const place = this.#list.contains(document.activeElement) ? this.#list : this.#lanes;
    this.#due = false;
    this.#drawn = Date.now();
    const entries = store.list().filter((entry) => !this.#failing || entry.failing);
    if (this.#storedPeriod()) {
      this.#drawStored();
    } else {
      this.#drawLanes(entries);
      this.#drawList(entries);
    }
    if (focused !== null && focused !== undefined) {
      /** @type {HTMLElement|undefined} */ (
        [...place.querySelectorAll('[data-open]')].find((el) => el.getAttribute('data-open') === focused)
      )?.focus();
    }
  }

  #drawStored() {
    const { answer, error } = this.#stored;
    const { label } = spans[this.#span];
    if (!answer || error) {
      setText(this.#head, label);
      replace(this.#lanes, remark(error ? `Could not load this: ${error}.` : 'Loading …'));
      return;
    }
    const now = store.now();
    const from = Date.parse(answer.from);
    const to = Date.parse(answer.to);
    setText(this.#head, `${label}: ${format.count(answer.runs, 'run')}, ${answer.failure || 'none'} failed`);
    replace(
      this.#lanes,
      axis(from, to, now),
      ...answer.lanes.map((lane) => laneRow(storedLane(lane), from, to, now)),
      remarkOnJobs(answer.jobs),
      remark(coverageNote(answer, answer.from)),
    );
  }

  /** @param {Entry[]} entries */
  #drawLanes(entries) {
    const now = store.now();
    const { length = 0 } = spans[this.#span];
    const from = now - length * (1 - ahead);
    const to = now + length * ahead;
    /** @type {Lane[]} */
    const lanes = [];
    const { cluster } = store;
    if (cluster?.enabled) {
      const roles = roleIntervals(store.events);
      lanes.push({ name: cluster.node_name ?? 'this node', job: false, intervals: roles, marks: [] });
      const members = new Set(cluster.peers.map((peer) => peer.host));
      for (const [host, { name, intervals }] of memberIntervals(store.events)) {
        if (members.has(host)) {
          lanes.push({ name, job: false, intervals, marks: [] });
        }
      }
    }
    const jobs = jobLanes(entries, store.events, from, to);
    const runs = jobs.flatMap((lane) => lane.intervals);
    setText(
      this.#head,
      titles[this.#part] ??
        `${format.count(runs.length, 'recent run')}, ${runs.filter((run) => run.kind === 'is-failed').length || 'none'} failed`,
    );
    lanes.push(...jobs.slice(0, maxLanes));
    replace(
      this.#lanes,
      axis(from, to, now),
      ...lanes.map((lane) => laneRow(lane, from, to, now)),
      remarkOnJobs(jobs.length),
    );
  }

  /** @param {Entry[]} entries */
  #drawList(entries) {
    const now = store.now();
    const same = new Set(
      withSameError(
        store
          .list()
          .filter((entry) => entry.failing)
          .map((entry) => entry.job),
      ).map((job) => job.name),
    );
    const ran = entries
      .flatMap(({ job }) =>
        job.last_run ? [{ job, run: job.last_run, at: Date.parse(job.last_run.finished_at) }] : [],
      )
      .sort((a, b) => b.at - a.at);
    replace(
      this.#list,
      h('h2', {}, 'Newest run of every job'),
      ran.length === 0
        ? h('p', { class: 'dim' }, 'Nothing has run yet.')
        : h(
            'table',
            { class: 'list' },
            tableHead(['Job', 'Outcome', 'Finished', 'Took', 'Reason']),
            h(
              'tbody',
              {},
              ...ran.slice(0, maxRows).map(({ job, run, at }) => {
                const health = healthOfOutcome(run.outcome);
                return h(
                  'tr',
                  {
                    class: same.has(job.name) ? 'alike' : undefined,
                    title: same.has(job.name) ? 'ended with the same line as the others that are marked' : undefined,
                  },
                  h(
                    'td',
                    {},
                    h('button', { type: 'button', class: 'plain', 'data-open': job.name }, isolated(job.name)),
                  ),
                  h('td', { class: `tight is-${health}` }, mark(health, true), ' ', run.outcome),
                  h('td', { class: 'tight', title: format.utc(at) }, format.age(now - at)),
                  h('td', { class: 'tight' }, format.duration(run.duration)),
                  h('td', {}, isolated(cause(run))),
                );
              }),
            ),
          ),
    );
  }
}

/** @param {string} text '' for none */
const remark = (text) => text && h('p', { class: 'dim padded' }, text);

/** Says if there is no lane, or not one for each job. @param {number} jobs */
function remarkOnJobs(jobs) {
  if (jobs === 0) {
    return remark('No run in this time.');
  }
  return jobs > maxLanes && remark(`${format.count(jobs - maxLanes, 'more job')} had runs in this time.`);
}

/**
 * @param {number} from
 * @param {number} to
 * @param {number} now
 */
function axis(from, to, now) {
  const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360].map((n) => n * minute);
  const maxTicks = innerWidth < narrowScreen ? 5 : 9;
  const step = steps.find((s) => (to - from) / s <= maxTicks) ?? day;
  const midnight = new Date(from).setHours(0, 0, 0, 0);
  const ticks = [];
  for (let at = midnight + Math.ceil((from - midnight) / step) * step; at < to; at += step) {
    if (Math.abs(at - now) < (0.75 * (to - from)) / maxTicks) {
      continue; // would overlap the "now" label
    }
    ticks.push(
      svg('text', { x: `${share(at, from, to) * 100}%`, y: 14, 'text-anchor': 'middle' }, format.time(at).slice(0, 5)),
    );
  }
  return h(
    'div',
    { class: 'lane axis-lane', 'aria-hidden': 'true' },
    h('span'),
    svg(
      'svg',
      { class: 'axis-strip' },
      ...ticks,
      now <= to &&
        svg('text', { class: 'now', x: `${share(now, from, to) * 100}%`, y: 14, 'text-anchor': 'middle' }, 'now'),
    ),
  );
}

/** @param {number} at @param {number} from @param {number} to */
const share = (at, from, to) => Math.min(1, Math.max(0, (at - from) / (to - from)));

/**
 * @param {Lane} lane
 * @param {number} from
 * @param {number} to
 * @param {number} now
 */
function laneRow(lane, from, to, now) {
  const x = (/** @type {number} */ at) => width * share(at, from, to);
  const shown = lane.intervals.filter((s) => (s.to ?? now) >= from);
  const words = shown.map((s) => s.words);
  return h(
    'div',
    { class: `lane${lane.job ? '' : ' member-lane'}` },
    lane.job
      ? h('button', { type: 'button', class: 'plain', 'data-open': lane.name }, isolated(lane.name))
      : isolated(lane.name, 'who'),
    svg(
      'svg',
      {
        class: 'strip',
        viewBox: `0 0 ${width} 16`,
        preserveAspectRatio: 'none',
        role: 'img',
        'aria-label':
          words.length > 0 ? `${lane.name}: ${[...new Set(words)].join(', ')}` : `${lane.name}: nothing in this time`,
      },
      now <= to && svg('line', { class: 'now-line', x1: x(now), x2: x(now), y1: 0, y2: 16 }),
      ...shown.map((s) => bar(s, x, now, lane.job)),
      ...lane.marks.map(({ at, kind, words: said }) =>
        svg(
          'path',
          {
            class: `mark-at ${kind}`,
            d: kind === 'missed' ? `M${x(at) - 3} 3l6 10m0 -10l-6 10` : `M${x(at)} 3l4 5l-4 5l-4 -5z`,
          },
          svg('title', {}, `${said}, ${format.utc(at)}`),
        ),
      ),
    ),
  );
}

/**
 * @param {Interval} s
 * @param {(at: number) => number} x
 * @param {number} now
 * @param {boolean} job
 */
function bar(s, x, now, job) {
  const [x1, x2] = [x(s.from), x(s.to ?? now)];
  return svg(
    'rect',
    {
      class: `bar ${s.kind}`,
      x: x1,
      width: Math.max(x2 - x1, job ? 2.5 : 1),
      y: s.kind === 'is-failed' ? 0 : 4,
      height: s.kind === 'is-failed' ? 16 : 8,
    },
    svg(
      'title',
      {},
      `${s.words}, ${format.when(s.from, now, true)}${s.to === null ? '' : ` to ${format.time(s.to)}, ${format.span(Math.max(0, (s.to - s.from) / 1000))}`}`,
    ),
  );
}

customElements.define('run-timeline', RunTimeline);
