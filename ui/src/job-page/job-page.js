// The page of one job: state, output, attempts, firings, schedule and definition. Each run has a URL
// that works on every node.

/** @import {Entry} from '../state/store.js' */
/** @import {Chain, FiringResult, Job, Pause, Run, Runs} from '../api/types.js' */
import * as actions from '../actions/actions.js';
import { chainAddress, jobAddress, runAddress, runsAddress, segments } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { plain } from '../output/ansi.js';
import { h, isolated, redraw, replace, setAttribute, setText, warning } from '../lib/dom.js';
import * as format from '../lib/format.js';
import {
  activeRuns,
  featuredRun,
  healthOfOutcome,
  nextAttempt,
  pausesOf,
  unusual,
  usual,
} from '../health/job-health.js';
import { offersFor } from '../actions/offers.js';
import { Orders } from '../actions/orders.js';
import { dismissalItem, manualDismissal } from './dismissals.js';
import { resultOf, standingOf } from './firing-results.js';
import { about, brokenBy, changeSince } from './job-about.js';
import { undoneFirings } from './undone-firings.js';
import { JobButtons } from './job-buttons.js';
import { namesakes, namesakesSentence, namesakesTable } from './namesakes.js';
import { roundValues } from '../chains/round-values.js';
import { HostTable } from './host-table.js';
import { nameOn, split } from '../api/qualified-names.js';
import { conditionLines } from './job-conditions.js';
import {
  awaitedThing,
  cause,
  detail,
  explanation,
  outcome,
  scheduleText,
  sentence,
  starter,
} from '../health/status-text.js';
import { labelPairs } from '../lib/name-patterns.js';
import { linkTo } from '../routing/deep-links.js';
import { mark } from '../health/status-icons.js';
import { MonthPlot } from './month-plot.js';
import { summarise } from '../chains/chain-summary.js';
import { downstream } from '../chains/chains.js';
import { chained } from '../chains/stopped-round.js';
import { drawSilencesOf, noteAndAuthor } from '../actions/silences.js';
import { Resource, costly } from '../state/resource.js';
import { store } from '../state/store.js';
import { otherNotes, valueLines } from '../runs/values.js';

/** @typedef {'output'|'firings'|'schedule'|'definition'} Part */
/** @type {[Part, string][]} */
const parts = [
  ['output', 'Output'],
  ['firings', 'Firings'],
  ['schedule', 'Schedule'],
  ['definition', 'Definition'],
];

/** Reports and bookmarks link to the firings by these names. */
const aliasesOfFirings = ['why', 'history'];

/** The tab that a segment of the address selects. @param {string} name @returns {Part} */
export const partNamed = (name) =>
  aliasesOfFirings.includes(name) ? 'firings' : (parts.find(([id]) => id === name)?.[0] ?? 'output');

/** A finished or active run. @typedef {Partial<Run> & {run_id?: string, node?: string, started_at: string|null}} Any */

export class JobPage extends HTMLElement {
  job = '';
  /** The ID of the run that is shown, '' for the featured one. */
  run = '';
  /** @type {Part} */
  section = 'output';
  #recent = new Resource({ ask: api.runs, changed: () => this.#draw(), isShown: () => !this.hidden });
  #subject = new Resource({ ask: () => this.#loadSubject(), changed: () => this.#draw(), isShown: () => !this.hidden });
  /** The list of jobs does not contain their routes, files, containers and checksums. */
  #details = new Resource({ ask: api.job, changed: () => this.#draw(), isShown: () => !this.hidden });
  /** Loaded only while the job is failing, for the deployment that has broken it. */
  #why = new Resource({ ask: api.why, changed: () => this.#draw(), isShown: () => !this.hidden, pace: costly });

  #where = h('span', {}, isolated(''));
  #sign = h('span', { class: 'sign' });
  #name = h('h1', { tabindex: '-1', id: 'job-name' }, isolated(''));
  #lead = h('p', { class: 'lead' }, isolated(''));
  #error = h('code', { class: 'last' }, isolated(''));
  #deployment = h('div', { 'data-testid': 'broken-by' });
  #buttons = new JobButtons(this);
  #values = h('div', { class: 'round-values' });
  #namesakes = h('div', { class: 'namesakes', 'data-testid': 'namesakes' });
  #commands = h('div', { class: 'dim repair', 'data-testid': 'repair-commands' });
  #silences = h('ul', { class: 'paused', 'aria-label': 'Silences', hidden: true, 'data-testid': 'job-silences' });
  #pauses = h('ul', { class: 'paused', 'aria-label': 'Pauses', hidden: true, 'data-testid': 'job-pauses' });
  #dismissed = h('ul', { class: 'paused', 'aria-label': 'Dismissal', hidden: true, 'data-testid': 'job-dismissal' });
  #orders = new Orders();
  #notices = h('div');
  #chain = h('a', { 'data-testid': 'chain-link' });
  #chainCrumb = h('span', {}, this.#chain, ' / ');
  #parts = parts.map(([id, label]) => h('a', { 'data-testid': `tab-${id}` }, label));
  #attempts = h('div', { class: 'attempts', role: 'group', 'aria-label': 'Attempts' });
  #hosts = new HostTable(() => this.#draw());
  #month = new MonthPlot();
  #views = {
    output: document.createElement('log-view'),
    firings: document.createElement('job-firings'),
    schedule: document.createElement('job-schedule'),
    definition: document.createElement('job-definition'),
  };
  #about = h('dl', { class: 'pairs about', 'data-testid': 'about' });
  #facts = h('dl', { class: 'pairs' });
  #list = h('div', { class: 'runs', 'data-testid': 'run-list' });
  #split = h(
    'div',
    { class: 'split' },
    h(
      'section',
      { class: 'main' },
      h('nav', { class: 'parts', 'aria-label': 'About the job' }, ...this.#parts),
      this.#values,
      ...Object.values(this.#views),
      this.#attempts,
      this.#hosts.element,
      this.#commands,
      this.#about,
    ),
    h('aside', {}, this.#month.element, this.#facts, this.#list),
  );

  connectedCallback() {
    this.dataset['testid'] = 'job-page';
    this.append(
      h(
        'nav',
        { class: 'crumbs', 'aria-label': 'Breadcrumb' },
        h('a', { href: '#jobs' }, 'Jobs'),
        ' / ',
        this.#chainCrumb,
        this.#where,
      ),
      h('div', { class: 'title' }, this.#sign, this.#name),
      this.#lead,
      this.#error,
      this.#buttons.element,
      this.#notices,
      this.#pauses,
      this.#silences,
      this.#dismissed,
      this.#deployment,
      this.#orders.element,
      undoneFirings.element,
      this.#split,
      this.#namesakes,
    );
    store.on('jobs', (changed) => {
      if (this.job && (changed === null || changed.has(this.job))) {
        this.#fill();
      }
    });
    store.on('cluster', () => {
      if (this.section === 'firings' && store.entries.has(this.job)) {
        this.#views.firings.setAttribute('job', this.job);
      }
    });
    store.on('config', () => this.section === 'definition' && this.#fill());
    // Whether a job runs on several hosts is not known before the first state of the cluster.
    const once = store.on('cluster', () => {
      once();
      this.#hosts.update(store.entries.get(this.job)?.job);
    });
    store.on('tick', () => this.#draw());
  }

  /**
   * @param {string} job '' for none
   * @param {string} run
   * @param {Part} section
   */
  show(job, run, section) {
    [this.job, this.run, this.section] = [job, run, section];
    if (job === '') {
      this.#recent.update('');
      this.#details.update('');
      this.#why.update('');
      this.#orders.show('');
      undoneFirings.update();
      this.#subject.update('');
      this.#views.output.setAttribute('job', '');
      return;
    }
    this.#fill();
  }

  focusName() {
    this.#name.focus({ preventScroll: true });
  }

  /** The link names the run, so that it still shows that run after the next one. */
  copyLink() {
    const id = this.section === 'output' && this.#shown(store.entries.get(this.job)?.job)?.run_id;
    void actions.copy(linkTo(id ? runAddress(this.job, id) : location.hash), 'the link');
  }

  /** The actions on the job, or on the run in the address. There are none while that run is being loaded. */
  offers() {
    const job = store.entries.get(this.job)?.job;
    const selected = this.run ? this.#shown(job) : undefined;
    const isUnknown = selected === null && this.#named !== null;
    const opened = this.run ? { ...selected, standing: this.#result?.standing } : undefined;
    return job && !isUnknown ? offersFor(job, opened, chained(job)) : undefined;
  }

  get #runs() {
    return this.#recent.answer;
  }

  /** The run that the address names, or the featured one; null if it is not stored. */
  get #named() {
    return this.#subject.answer?.named;
  }

  /** What became of the firing of the run that is shown, unless that run has simply succeeded. */
  get #result() {
    const isCurrent = this.#named?.run_id === this.#shown(store.entries.get(this.job)?.job)?.run_id;
    return isCurrent ? this.#subject.answer?.result : undefined;
  }

  /** Loads the current section. The runs of a removed job can still be read. */
  #fill() {
    const [, , part, rest = ''] = segments();
    if (aliasesOfFirings.includes(part)) {
      // The link in a report can name a host, as in #job/NAME/why/HOST. Hosts are not known before the jobs are loaded.
      if (store.loaded) {
        const query = part === 'history' ? location.hash.split('/').slice(3) : [];
        location.replace(jobAddress(nameOn(this.job, rest), ['firings', ...query].join('/')));
      }
      return;
    }
    const there = store.entries.get(this.job);
    const [only, second] = there || this.run ? [] : namesakes(this.job);
    if (only && !second && only.job !== this.job) {
      location.replace(jobAddress(only.job, this.section === 'output' ? '' : this.section));
      return;
    }
    parts.forEach(([id], i) => {
      const link = /** @type {HTMLElement} */ (this.#parts[i]);
      setAttribute(link, 'href', jobAddress(this.job, id === 'output' ? '' : id));
      setAttribute(link, 'aria-current', id === this.section ? 'true' : undefined);
      link.hidden = !there && id !== this.section;
      this.#views[id].hidden = id !== this.section;
    });
    // An approval has no output.
    this.#views.output.hidden ||= there?.job.awaiting !== undefined && !this.run;
    const isStep = there !== undefined && chained(there.job);
    const label = (isStep && summarise(store.list()).find(({ steps }) => steps.includes(there))?.label) || '';
    this.#chainCrumb.hidden = !isStep;
    redraw(this.#chain, label, () => ['Chain ', isolated(label)]);
    const readable = there !== undefined || (store.loaded && this.run !== '');
    this.classList.toggle('gone', !there);
    this.#split.hidden = !readable;
    this.#hosts.update(there?.job);
    this.#hosts.element.hidden = this.section !== 'output';
    this.#month.update(there && this.section !== 'firings' ? this.job : '');
    if (readable) {
      const view = this.#views[this.section];
      setAttribute(view, 'run', this.run || undefined);
      setAttribute(view, 'search', this.run ? segments()[4] : undefined);
      view.setAttribute('job', this.job);
    }
    this.#recent.update(there ? this.job : '');
    this.#details.update(there ? this.job : '');
    this.#why.update(there?.failing ? this.job : '');
    this.#orders.show(there ? this.job : '');
    undoneFirings.update(there?.job);
    this.#subject.update(readable ? JSON.stringify([this.job, this.run]) : '');
    if (!readable || this.section !== 'output') {
      this.#views.output.setAttribute('job', '');
    }
    this.#draw();
  }

  /**
   * Loads the run that is shown, the result of its firing, and the round that waits for the decision which the page offers.
   * @returns {Promise<{named: Any|null|undefined, awaited: Chain|null, result?: Partial<FiringResult>}>}
   */
  async #loadSubject() {
    const { job: name, run: selected } = this;
    const job = store.entries.get(name)?.job;
    const id = selected || (job && featuredRun(job));
    const named = id ? await findRun(name, id, this.#known(job)) : undefined;
    // The link in a report does not say that the job belongs to another host.
    const onItsHost = nameOn(name, named?.node);
    if (selected && selected === this.run && onItsHost !== name) {
      location.replace(runAddress(onItsHost, id));
    }
    const round = job?.awaiting?.find((firing) => !selected || firing === named?.firing);
    const needsResult = job && named?.outcome && (named.outcome !== 'success' || named.trial);
    return {
      named,
      awaited: round ? await api.chain(name, round) : null,
      result: needsResult ? await resultOfRun(job, named) : undefined,
    };
  }

  /** @param {Job} [job] @returns {Any[]} */
  #known(job) {
    return [...(job?.last_run ? [job.last_run] : []), ...(this.#runs?.runs ?? []), ...(job?.running_on ?? [])];
  }

  /** The run that is shown. @param {Job} [job] @returns {Any|null} */
  #shown(job) {
    const id = this.run || (job && featuredRun(job));
    return [...this.#known(job), this.#named].find((run) => run && run.run_id === id) ?? null;
  }

  /** Lists the pauses, unless the only one is in the lead. @param {Entry} entry @param {number} now */
  #drawPauses({ job, health }, now) {
    const pauses = pausesOf(job);
    this.#pauses.hidden = pauses.length <= (health === 'paused' && !this.run ? 1 : 0);
    redraw(this.#pauses, pauses, () => pauses.map((pause) => pauseItem(pause, now)));
  }

  /**
   * @param {import('./namesakes.js').Namesake[]} all
   * @param {boolean} isLocal whether the page shows the job of this host
   * @param {number} now
   */
  #drawNamesakes(all, isLocal, now) {
    const states = all.map(({ job, entry }) => [job, entry && sentence(entry.job, now), entry && detail(entry.job)]);
    redraw(this.#namesakes, [states, isLocal], () =>
      all.length > 1 ? [isLocal && h('h2', {}, namesakesSentence(all)), ...namesakesTable(all, now)] : [],
    );
  }

  #draw() {
    if (!this.job || this.hidden) {
      return;
    }
    const entry = store.entries.get(this.job);
    setText(/** @type {Element} */ (this.#name.firstElementChild), this.job);
    setText(/** @type {Element} */ (this.#where.firstElementChild), this.job);
    const now = store.now();
    const run = this.#shown(entry?.job);
    const notStored = this.run !== '' && this.#named === null && 'This run is not stored. Its record may have expired.';
    const others = entry && !entry.job.host ? [] : namesakes(this.job);
    this.#drawNamesakes(others, entry !== undefined, now);
    if (!entry) {
      const ended = run?.outcome ? outcome(/** @type {Run} */ (run), now, null) : notStored;
      const absence =
        others.length > 0 ? namesakesSentence(others) : 'There is no such job. It may have been renamed or removed.';
      setText(
        /** @type {Element} */ (this.#lead.firstElementChild),
        store.loaded && !store.omits(this.job) ? `${ended || ''} ${absence}` : 'Loading …',
      );
      const runs = h('a', { href: runsAddress('all', { job: split(this.job).name }) }, 'Show its stored runs');
      const isGone = store.loaded && !store.omits(this.job) && others.length === 0;
      redraw(this.#notices, [isGone && this.job], () => [isGone && h('p', {}, runs)]);
      redraw(this.#deployment, null, () => []);
      redraw(this.#facts, run, () => pairs(runFacts(run)));
      return;
    }
    const { job } = entry;
    const older = this.run !== '' && run?.outcome !== undefined;
    const active = activeRuns(job).find((one) => one.run_id === this.run);
    const look = older ? healthOfOutcome(run.outcome ?? '') : active ? 'running' : entry.health;
    if (this.#sign.dataset['look'] !== look) {
      this.#sign.dataset['look'] = look;
      replace(this.#sign, mark(look));
    }
    // After a restore, only the archive has the runs of a job.
    const archived = look === 'pending' && this.#runs?.runs.at(-1);
    const state = archived
      ? outcome(archived, now, null)
      : active
        ? `Running since ${format.when(active.started_at, now, true)}${store.nodes.length > 1 ? ` on ${active.node}` : ''}.`
        : sentence(job, now) + elsewhere(entry);
    setText(
      /** @type {Element} */ (this.#lead.firstElementChild),
      older ? outcome(/** @type {Run} */ (run), now, usual(job.history), job) : notStored || state,
    );
    const message = plain(older ? explanation(run, job) : notStored || active ? '' : detail(job) || awaitedThing(job));
    setText(/** @type {Element} */ (this.#error.firstElementChild), message);
    this.#error.classList.toggle('is-failed', look === 'failed');
    const deployment = this.#why.answer?.fails_since;
    redraw(this.#deployment, [deployment], () => [
      deployment && h('p', { class: 'remark' }, isolated(brokenBy(deployment, now))),
    ]);
    undoneFirings.draw();
    this.#chain.href = chainAddress(this.job, this.run ? run?.firing : job.awaiting?.[0]);
    this.#drawPauses(entry, now);
    drawSilencesOf(this.#silences, job);
    const dismissal = this.#result?.dismissal;
    this.#dismissed.hidden = !dismissal;
    redraw(this.#dismissed, [dismissal], () => [dismissal && dismissalItem(dismissal, now)]);
    const conditions = job.health?.conditions ?? [];
    redraw(this.#commands, [conditions, run?.run_id], () => conditionLines(job.name, conditions, now, run?.run_id));
    this.#buttons.draw(entry, this.offers());
    const awaited = job.awaiting && this.#subject.answer?.awaited;
    redraw(this.#values, [awaited], () => (awaited ? approvalFacts(job, awaited) : []));
    const notice =
      this.#recent.notice('the recent runs') ||
      this.#subject.notice('the run') ||
      this.#details.notice('the route and the files');
    redraw(this.#notices, notice, () => [warning(notice)]);
    const details = this.#details.answer;
    const [files, change] = [details?.files ?? [], this.section === 'output' ? changeSince(details, run) : ''];
    redraw(
      this.#about,
      [job.name, job.description, format.commandText(job), job.if, job.finally, job.remote, job.host, files, change],
      () => about(job, files, change),
    );
    const facts = [...runFacts(run, job, this.#result), ...jobFacts(entry, details)];
    redraw(this.#facts, facts, () => pairs(facts));
    this.#hosts.draw(job, run?.node);
    // Replacing an element while it is pressed would lose the click.
    if (!this.#list.matches(':active')) {
      const { runs = [] } = this.#runs ?? {};
      const data = [this.job, this.#runs && runs.length, runs.at(-1)?.run_id, run, job.running_on];
      redraw(this.#list, data, () => runList(entry, this.#runs, run));
      // Each host of such a job makes its own attempts.
      const perHost = store.everywhere(job);
      const records = /** @type {Any[]} */ ([...runs, ...(job.running_on ?? [])]).filter(
        (other) => run?.firing && other.firing === run.firing && (!perHost || other.node === run.node),
      );
      const due = nextAttempt(job, records, perHost);
      const next = due && Date.parse(due) > now ? due : '';
      redraw(this.#attempts, [data, records.length, next], () => attempts(this.job, records, run, next, now));
    }
  }
}

/**
 * Finds a run among the known ones, or asks for it.
 * @param {string} job
 * @param {string} id
 * @param {Any[]} known
 * @returns {Promise<Any|null|undefined>} null if it is not stored
 */
async function findRun(job, id, known) {
  return (
    known.find((run) => run.run_id === id) ??
    api.record(job, id).then(
      (record) => record.run ?? record.running,
      (error) => (error.status === 404 ? null : Promise.reject(error)),
    )
  );
}

/** @param {Job} job @param {Partial<Run>} run @returns {Promise<Partial<FiringResult>|undefined>} */
async function resultOfRun(job, run) {
  if (run.firing) {
    return resultOf(job, run.firing, run.node);
  }
  const dismissal = manualDismissal(await api.why(job.name), run);
  return dismissal && { standing: 'not-needed', dismissal };
}

/** Where a job runs, unless the sentence about its failure already says so. @param {Entry} entry */
function elsewhere({ job, nodes, failing }) {
  const runsInCluster = job.running && !job.waits_for && store.nodes.length > 1 && nodes.length > 0;
  return runsInCluster && !failing ? ` It is running on ${format.listed(nodes)}.` : '';
}

/** @param {Pause} pause @param {number} now */
function pauseItem(pause, now) {
  const { match, node, until } = pause;
  const scope = match === undefined ? (node ? ` on ${node}` : '') : ` with ${match === '*' ? 'all jobs' : match}`;
  const title = `Paused${scope}${until ? ` until ${format.when(until, now)}` : ''}`;
  return h('li', {}, h('span', {}, isolated(title, 'name'), h('div', { class: 'dim' }, noteAndAuthor(pause))));
}

/** What an approval lets run, and with which values. @param {Job} job @param {Chain} round */
function approvalFacts({ name }, { steps }) {
  const following = downstream(steps, name).map((step) => step.name);
  return [
    following.length > 0 &&
      h('p', {}, isolated(`After the approval, the round continues with ${format.listed(following)}.`)),
    ...roundValues(steps),
  ];
}

/** @typedef {[name: string, value: string, title: string]} Fact */

/** @param {Fact[]} facts */
const pairs = (facts) =>
  facts.flatMap(([name, value, title]) => [h('dt', { text: name }), h('dd', { title }, isolated(value))]);

/**
 * @param {Any|null} run
 * @param {Job} [job]
 * @param {Partial<FiringResult>} [result] of its firing
 */
function runFacts(run, job, result = {}) {
  /** @type {Fact[]} */
  const list = [];
  if (run) {
    list.push(['Started by', starter(run, job), '']);
    if (run.node) {
      list.push(['Node', run.node, '']);
    }
    if (run.firing) {
      list.push(['Firing', format.when(run.firing, store.now(), true), format.utc(run.firing)]);
    }
    const standing = run.firing && standingOf(result);
    if (standing) {
      list.push(['Standing', standing[1], '']);
    }
    if (run.trial) {
      list.push(['Trial', 'It had other values, so it does not count for the firing', '']);
    }
    if (run.version) {
      list.push(['Version', String(run.version), 'The applied version that defined the job']);
    }
    if (run.started_at) {
      list.push(['Started', format.when(run.started_at, store.now(), true), format.utc(run.started_at)]);
    }
    if (run.outcome) {
      const times = unusual(run.duration, usual(job?.history ?? []));
      list.push([
        'Duration',
        `${format.duration(run.duration)}${times === null ? '' : `, ${times.toFixed(1)} times as long as usual`}`,
        '',
      ]);
      list.push(['Result', cause(run) || run.outcome, '']);
    }
    if (run.cleanup_failure) {
      list.push(['Cleanup', run.cleanup_failure, '']);
    }
    if (run.attempt && run.attempt > 1) {
      list.push(['Attempt', String(run.attempt), '']);
    }
    if (run.cpu_seconds !== undefined) {
      list.push(['CPU time', format.duration(run.cpu_seconds), '']);
    }
    if (run.max_rss_bytes) {
      list.push(['Peak memory', format.bytes(run.max_rss_bytes), '']);
    }
    valueLines(run.values).forEach(([label, text]) => list.push([label, text, '']));
    // After a timeout or a signal, the first note is the cause.
    const notes = otherNotes(run)
      .slice((run.exit_code ?? 0) < 0 ? 1 : 0)
      .filter((note) => note !== run.cause);
    if (notes.length > 0) {
      list.push(['Notes', notes.join('; '), '']);
    }
  }
  return list;
}

/** @param {Entry} entry @param {Job|null} details */
function jobFacts(entry, details) {
  const { job } = entry;
  const { route, container, image } = details ?? {};

  /** @type {Fact[]} */
  const list = [['Schedule', scheduleText(job), job.schedule]];
  if (entry.nextAt !== null && job.enabled) {
    list.push(['Next run', format.when(entry.nextAt, store.now()), format.utc(entry.nextAt)]);
  }

  const splay = job.delay ? `${format.duration(job.delay)} after each firing on ${job.host ?? 'this node'}` : '';
  const owed =
    job.owed &&
    [`${format.count(job.owed.count, 'firing')} since ${format.when(job.owed.first, store.now())}`, job.owed.waits]
      .filter(Boolean)
      .join('; ');
  for (const [name, value] of Object.entries({
    Formerly: job.former_names?.map((former) => split(former).name).join(', '),
    Host: job.host,
    Container: container,
    Image: image,
    Splay: splay,
    Waiting: owed,
    Nodes: job.nodes?.join(', '),
    'Alert after': job.alert_after ? format.span(job.alert_after) : '',
    Limits: job.uses?.join(', '),
    Labels: labelPairs(job).join('\n'),
    Route: route === '' ? 'none, so onProblem.report gets its problems' : route,
  })) {
    if (value) {
      list.push([name, value, '']);
    }
  }
  if (job.clusterPolicy && !job.host) {
    list.push([
      'Cluster',
      `${job.clusterPolicy}${job.clusterOwner === undefined ? '' : `, ${job.clusterOwner ?? 'no owner'}`}`,
      '',
    ]);
  }
  return list;
}

const shownBars = 50;

/**
 * The recent runs, as a chart and as a list with the newest on top.
 * @param {Entry} entry
 * @param {Runs|null} answer
 * @param {Any|null} shown
 */
function runList({ job }, answer, shown) {
  if (!answer) {
    return [h('p', { class: 'dim' }, 'Loading …')];
  }
  const { runs, stats } = answer;
  const typical = usual(runs);
  const slowest = Math.max(0.001, ...runs.map((run) => run.duration ?? 0));
  return [
    h(
      'h2',
      {},
      'Recent runs',
      h('span', { class: 'dim' }, typical === null ? '' : ` usually ${format.duration(typical)}`),
    ),
    stats.total === 0
      ? h('p', { class: 'dim' }, 'No run has ended yet.')
      : h(
          'p',
          { class: 'dim' },
          `${stats.success} of the last ${stats.total} succeeded${stats.missed ? `, ${stats.missed} missed` : ''}`,
        ),
    runs.length === 0
      ? null
      : h(
          'div',
          {
            class: 'bars',
            role: 'img',
            'aria-label': `Durations of the last ${format.count(runs.length, 'run')}; the longest took ${format.duration(slowest)}`,
          },
          ...runs.slice(-shownBars).map((run) => {
            const bar = h('i', {
              class: `is-${healthOfOutcome(run.outcome)}${run.run_id === shown?.run_id ? ' shown' : ''}`,
              title: `${run.outcome}, ${format.duration(run.duration)}`,
            });
            bar.style.height = `${Math.max(4, (100 * (run.duration ?? 0)) / slowest)}%`;
            return bar;
          }),
        ),
    h(
      'ul',
      { tabindex: '0', 'aria-label': 'Runs' },
      ...activeRuns(job)
        .toReversed()
        .map((run) => runItem(job, run, shown, 'running')),
      ...[...runs].reverse().map((run) => {
        const times = unusual(run.duration, typical);
        const remark = times !== null && h('strong', {}, ` ${times.toFixed(1)} × usual`);
        return runItem(job, run, shown, format.duration(run.duration), remark);
      }),
    ),
  ];
}

/**
 * @param {Job} job
 * @param {Any} run
 * @param {Any|null} shown
 * @param {...import('../lib/dom.js').Child} length
 */
function runItem(job, run, shown, ...length) {
  const at = run.started_at ?? run.finished_at ?? '';
  const current = run.run_id === shown?.run_id ? 'true' : undefined;
  return h(
    'li',
    {},
    mark(run.outcome ? healthOfOutcome(run.outcome) : 'running'),
    h(
      'a',
      { href: runAddress(job.name, run.run_id), 'aria-current': current, title: format.utc(at) },
      format.when(at, store.now()),
    ),
    h('span', { class: 'dim' }, isolated(run.node && store.nodes.length > 1 ? run.node : '')),
    h('span', {}, ...length),
  );
}

/** Each repeat of a firing counts its attempts from 1. @param {Any} run @param {Any[]} earlier runs of the firing */
function attemptName({ attempt = 1 }, earlier) {
  const repeats = [...earlier, { attempt }].slice(1).filter((run) => (run.attempt ?? 1) === 1).length;
  return repeats === 0 ? `Attempt ${attempt}` : `Repeat ${repeats}${attempt > 1 ? `, attempt ${attempt}` : ''}`;
}

/**
 * The attempts of one firing; nothing if there was only one.
 * @param {string} job
 * @param {Any[]} records of the firing
 * @param {Any|null} shown
 * @param {string} retry when the next attempt is due, or ''
 * @param {number} now
 */
function attempts(job, records, shown, retry, now) {
  const all = records.filter((run) => run.started_at);
  if (all.length + (retry ? 1 : 0) < 2) {
    return [];
  }
  return [
    ...all.map((run, i) =>
      h(
        'a',
        { href: runAddress(job, run.run_id), 'aria-current': run.run_id === shown?.run_id },
        mark(run.outcome ? healthOfOutcome(run.outcome) : 'running'),
        ` ${attemptName(run, all.slice(0, i))}`,
        h('div', { class: 'dim' }, format.when(run.started_at ?? now, now), ' on ', isolated(run.node ?? '')),
      ),
    ),
    retry && h('p', { class: 'dim' }, `The next attempt is due at ${format.when(retry, now)}.`),
  ];
}

customElements.define('job-page', JobPage);
