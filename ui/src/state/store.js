// Fetches and caches the state that views share. Views subscribe to its changes.

/** @import {Access, AgentEvent, Cluster, ConfigStatus, GroupedJobs, Job, JobGroup, Machine, OpenProblem, PlannedPeriod, RemovedRun, Silence} from '../api/types.js' */
/** @import {Health} from '../health/job-health.js' */
import * as api from '../api/client.js';
import { activeRuns, anyPause, condition, failing, healthOf, runsNowhere, skipsFirings } from '../health/job-health.js';
import { stopsCluster } from '../health/node-problems.js';
import { isKnown, presentName, split } from '../api/qualified-names.js';
import { distinctLabels } from '../lib/labels.js';
import { allows, matches } from '../lib/name-patterns.js';
import { onPref, pref } from './preferences.js';

/**
 * A job with derived display state.
 * @typedef {object} Entry
 * @property {Job} job
 * @property {Health} health
 * @property {boolean} paused on any node
 * @property {boolean} failing
 * @property {string[]} nodes on which it runs, or ran last
 * @property {number|null} nextAt milliseconds of the agent's clock
 * @property {string} text searched by the filter
 * @property {number} order in the configuration
 * @property {number} asked sequence number of the request that returned the job
 */

/**
 * The jobs that many hosts have under one name. The store has entries only for some of them; see Store.want.
 * @typedef {Omit<JobGroup, 'sample'> & {sample: Entry}} Group
 */

/**
 * jobs: passes the changed names, or null if the list changed; link: the connection state changed;
 * tick: once a second; refresh: all data must be loaded again; day: midnight has passed.
 * @typedef {'jobs'|'cluster'|'config'|'access'|'machine'|'link'|'events'|'tick'|'refresh'|'day'} Topic
 */

/** @typedef {'starting'|'live'|'polling'|'paused'|'lost'|'locked'} Link */

// If events change more jobs than this at once, the whole list is fetched.
const maxSingle = 20;
const batchDelay = 250;
const eventsKept = 4000;
// All jobs are fetched periodically even while the event stream is open.
const fullEvery = 30_000;
// While the event stream reports changes of members, each member adds this much to the time between polls of the cluster.
const clusterPausePerMember = 80;
const overdueEvery = 3000;
// A hidden page still polls, to keep its title current.
const hiddenEvery = 30_000;
const retryFrom = 500;
const retryTo = 10_000;

/** Whether an event leaves a healthy job healthy. @param {AgentEvent} event */
const isRoutine = ({ kind, run }) => kind === 'run-started' || run?.outcome === 'success';

/** @param {PlannedPeriod} period a pause @returns {AgentEvent} */
const startEvent = ({ job, match, labels, from, until = from, note = '', by = '' }) => ({
  kind: 'paused',
  at: from,
  node: '',
  job,
  pause: { since: from, until, note, by, match, labels },
});

/** Discards a response if that of a later request has already arrived. */
class Latest {
  #asked = 0;
  #answered = 0;

  /**
   * @template T
   * @param {() => Promise<T>} ask
   * @param {(answer: T) => void} take
   */
  async run(ask, take) {
    const number = ++this.#asked;
    const answer = await ask();
    if (number > this.#answered) {
      this.#answered = number;
      take(answer);
    }
  }
}

class Store {
  /** @type {Map<string, Entry>} */
  entries = new Map();
  /** @type {Map<string, Group>} by name */
  groups = new Map();
  /** @type {Cluster|null} */
  cluster = null;
  /** @type {ConfigStatus|null} */
  config = null;
  /** @type {Access|null} */
  access = null;
  /** @type {Machine|null} */
  machine = null;
  /** What is wrong with the nodes and the cluster. @type {OpenProblem[]} */
  problems = [];
  /** @type {Silence[]} */
  silences = [];
  /** The planned pauses and silences that are not over. @type {PlannedPeriod[]} */
  planned = [];
  /** The runs in progress whose jobs no longer exist. @type {RemovedRun[]} */
  removedRuns = [];
  /** Whether the last request for the problems succeeded; undefined until the first one has ended. @type {boolean|undefined} */
  problemsKnown;
  /** @type {AgentEvent[]} oldest first */
  events = [];
  /** Why the agent is not ready, '' if it is. */
  notReady = '';
  version = '';
  /** @type {Link} */
  link = 'starting';
  linkError = '';
  /** Whether the agent has locked the page out although it has no tokens, so that entering one cannot help. */
  localOnly = false;
  /** Times of the last successful responses, in milliseconds of the browser's clock; 0: never. */
  jobsAt = 0;
  clusterAt = 0;
  goodAt = 0;
  loaded = false;
  /** The error of the last request for each, or ''. */
  trouble = { cluster: '', config: '', access: '', machine: '' };

  /** @type {Map<Topic, Set<(changed: Set<string>|null) => void>>} */
  #listeners = new Map();
  /** @type {string[]|null} */
  #nodes = null;
  /** @type {string[]|null} */
  #labels = null;
  /** Whether a proxy has redirected the last request that was refused. */
  #redirected = false;
  #offset = 0;
  #offsetKnown = false;
  #streaming = false;
  /** Events before this time are replayed history, in milliseconds of the agent's clock. */
  #streamFrom = 0;
  #latest = {
    cluster: new Latest(),
    config: new Latest(),
    access: new Latest(),
    machine: new Latest(),
    problems: new Latest(),
    silences: new Latest(),
    planned: new Latest(),
    removedRuns: new Latest(),
  };
  /** Sequence number of the last request for one or all jobs. */
  #asked = 0;
  /** @type {Set<string>} */
  #dirty = new Set();
  /** @type {ReturnType<typeof setTimeout>|undefined} */
  #batchTimer;
  /** @type {ReturnType<typeof setTimeout>|undefined} */
  #pollTimer;
  /** The query parameters of want, by view. @type {Map<string, [string, string][]>} */
  #wanted = new Map();
  #fullBusy = false;
  #fullAgain = false;
  #lastID = '';
  #overdueAt = 0;
  #seenAt = 0;
  #day = new Date().getDate();
  /** @type {AbortController|null} */
  #following = null;

  /**
   * @param {Topic} topic
   * @param {(changed: Set<string>|null) => void} listener
   * @returns {() => void} unsubscribes
   */
  on(topic, listener) {
    let set = this.#listeners.get(topic);
    if (!set) {
      this.#listeners.set(topic, (set = new Set()));
    }
    set.add(listener);
    return () => set.delete(listener);
  }

  /**
   * @param {Topic} topic
   * @param {Set<string>|null} [changed]
   */
  #emit(topic, changed = null) {
    if (topic === 'jobs' || topic === 'cluster') {
      this.#nodes = this.#labels = null;
    }
    for (const listener of this.#listeners.get(topic) ?? []) {
      listener(changed);
    }
  }

  /** The agent's clock, in milliseconds. */
  now() {
    return Date.now() + this.#offset;
  }

  /** How far the agent's clock is ahead of the browser's, in seconds. */
  get skew() {
    return Math.round(this.#offset / 1000);
  }

  /** The entries in the order of the configuration. */
  list() {
    return [...this.entries.values()];
  }

  /** Whether a job exists, but has no entry because it is a healthy job of a group. @param {string} name */
  omits(name) {
    return !this.entries.has(name) && isKnown(name);
  }

  /**
   * Says which healthy jobs of groups a view needs entries for.
   * @param {string} view
   * @param {{groups?: string[], host?: string}} jobs all jobs of some groups, and of a host
   */
  want(view, { groups = [], host = '' }) {
    /** @type {[string, string][]} */
    const parameters = groups.map((name) => ['open', name]);
    if (host) {
      parameters.push(['host', host]);
    }
    const before = (this.#wanted.get(view) ?? []).map(String);
    this.#wanted.set(view, parameters);
    const mayLack = this.loaded ? this.groups.size > 0 : this.#fullBusy;
    if (mayLack && parameters.some((parameter) => !before.includes(String(parameter)))) {
      void this.#fetchJobs();
    }
  }

  /** The name of the node that answers, '' for one that is alone. */
  get node() {
    return this.cluster?.node_name ?? this.events.findLast(({ node }) => node)?.node ?? '';
  }

  /** The user whom a proxy has signed in, '' without one. */
  get user() {
    return this.access?.proxy ? (this.access.name ?? '') : '';
  }

  /** Whether the user has to sign in at a proxy again. */
  get signedOut() {
    return this.link === 'locked' && (this.#redirected || this.user !== '');
  }

  /** Whether the token allows a kind of action. The agent checks it again. @param {'approve'|'operate'|'reload'} needed */
  may(needed) {
    // If the scope cannot be read, for example through a restrictive proxy, actions are offered.
    const scope = this.access?.scope ?? (this.trouble.access ? 'operate' : 'read');
    return (
      scope !== 'read' &&
      scope !== 'run' && // That scope is for applications, which do not use the dashboard.
      (scope !== 'approve' || needed === 'approve') &&
      !(needed === 'reload' && this.access?.limited)
    );
  }

  /**
   * Whether the token may start, stop, pause or silence a job, or all jobs that match a pattern.
   * @param {string} [name] absent or '' for a host as a whole
   */
  mayOperateOn(name = '') {
    const isCovered = this.access?.jobs?.some((pattern) => name !== '' && matches(pattern, split(name).name));
    return this.may('operate') && (isCovered ?? true);
  }

  /** Whether a job of any host has this name, or had it before a rename. @param {string} name without a host */
  hasName(name) {
    const isNamed = (/** @type {string} */ long) => split(long).name === name;
    return this.groups.has(name) || this.list().some(({ job }) => isNamed(job.name) || job.former_names?.some(isNamed));
  }

  /** Whether each node runs a job. @param {Job} job */
  everywhere(job) {
    return this.cluster?.enabled === true && !job.host && (job.clusterPolicy ?? 'EveryNode') === 'EveryNode';
  }

  /** Whether a job needs a leader, and the cluster cannot elect one. @param {Job} job */
  lacksLeader(job) {
    return job.clusterPolicy === 'Leader' && this.problems.some(stopsCluster);
  }

  /** @param {string} node */
  tags(node) {
    return (
      (node === this.node ? this.cluster : this.cluster?.peers.find((peer) => peer.node_name === node))?.tags ?? []
    );
  }

  /** Whether a job may run on a node. @param {Job} job @param {string} node */
  allows(job, node) {
    const hidden = this.cluster?.confined && node !== this.node;
    if (hidden || job.health?.withheld?.some(({ nodes }) => nodes.includes(node))) {
      return false;
    }
    return !job.nodes || !this.cluster?.enabled || allows(job.nodes, [node, ...this.tags(node)]);
  }

  /** The names of all known nodes, sorted. Every row needs them, so they are cached. */
  get nodes() {
    return (this.#nodes ??= [
      ...new Set([
        this.cluster?.enabled ? this.node : '',
        ...(this.cluster?.peers ?? []).map((peer) => peer.node_name ?? ''),
        ...this.list().flatMap((entry) => entry.nodes),
      ]),
    ]
      .filter(Boolean)
      .sort());
  }

  /** The labels of all loaded jobs in the form KEY=VALUE, sorted. They are cached like the nodes. */
  get labels() {
    return (this.#labels ??= distinctLabels(
      [...this.list(), ...[...this.groups.values()].map(({ sample }) => sample)].map(({ job }) => job),
    ));
  }

  /** Whether the data is out of date. */
  get stale() {
    // The timeout restarts when the page becomes visible.
    return (
      this.loaded && this.link !== 'paused' && Date.now() - Math.max(this.goodAt, this.#seenAt) > this.staleAfter()
    );
  }

  staleAfter() {
    return this.#idle ? 4 * hiddenEvery : Math.max(15_000, 3000 * pref('interval'));
  }

  /** Whether the page is hidden and notifications are off. */
  get #idle() {
    return document.hidden && !pref('notify');
  }

  start() {
    api.clockListeners.add((serverTime, from, to) => this.#setClock(serverTime, from, to));
    setInterval(() => this.#tick(), 1000);
    onPref((key) => {
      if (key === 'interval') {
        this.refresh();
      }
    });
    // A hidden page needs no events, unless it shows notifications.
    document.addEventListener('visibilitychange', () => {
      if (!document.hidden) {
        this.#seenAt = Date.now();
        this.refresh();
      } else if (!pref('notify')) {
        this.#unfollow();
      }
    });
    this.refresh();
  }

  /** Fetches everything, and opens the stream if necessary. */
  refresh() {
    this.#setLink(this.link === 'paused' || this.link === 'locked' ? 'starting' : this.link, '');
    if (!this.version) {
      void this.#tryRequest(async () => {
        this.version = await api.version();
        this.#emit('link');
      });
    }
    if (pref('interval') > 0 && !this.#idle) {
      void this.#follow();
    } else {
      this.#unfollow();
    }
    this.#emit('refresh');
    void this.#poll(true);
  }

  /**
   * Reads one job again.
   * @param {string} anyName
   */
  async touch(anyName) {
    const [name, asked] = [presentName(anyName), ++this.#asked];
    try {
      const job = await api.job(name);
      const before = this.entries.get(name);
      if (before) {
        this.#put(job, before.order, asked);
        this.#emit('jobs', new Set([name]));
      } else if (this.omits(name) && job.health?.conditions) {
        void this.#fetchJobs();
      }
      this.#onSuccess();
    } catch (error) {
      if (error instanceof api.APIError && error.status === 404) {
        void this.#fetchJobs();
      } else {
        this.#onError(error);
      }
    }
  }

  // Background updates.

  #tick() {
    if (this.link === 'live' || this.link === 'polling' || this.link === 'starting') {
      if (this.stale) {
        this.#setLink('lost', this.linkError || 'no response');
      }
    }
    if (!document.hidden) {
      this.#noticeMidnight();
      this.#overdue();
      this.#emit('tick');
    }
  }

  #noticeMidnight() {
    const day = new Date(this.now()).getDate();
    if (this.#day !== day) {
      this.#day = day;
      this.#emit('day');
      this.refresh();
    }
  }

  /**
   * Fetches jobs that are past their due time. A skipped firing has no event, so they would
   * otherwise appear due until the next full fetch. No event says what waits for a slot or for a silent node either.
   */
  #overdue() {
    if (this.link !== 'live' || this.notReady || Date.now() - this.#overdueAt < overdueEvery) {
      return;
    }
    const now = this.now() - overdueEvery / 2;
    const names = this.list()
      .filter(
        ({ job, nextAt }) =>
          job.waiting || job.running_on?.some((run) => run.unreachable) || (nextAt !== null && nextAt < now),
      )
      .map(({ job }) => job.name);
    if (names.length > 0) {
      this.#overdueAt = Date.now();
      names.forEach((name) => this.#dirty.add(name));
      this.#flush();
    }
  }

  /** Polls readiness, the cluster state, the problems of nodes, and whatever the event stream does not cover. Only once if updates are off. */
  async #poll(all = !this.#streaming) {
    clearTimeout(this.#pollTimer);
    if (pref('interval') === 0) {
      this.#setLink('paused', '');
    }
    if (this.link !== 'locked') {
      const jobsDue = all || Date.now() - this.jobsAt > fullEvery;
      const members = this.cluster?.peers.length ?? 0;
      const clusterDue = all || Date.now() - this.clusterAt > members * clusterPausePerMember;
      await Promise.all([
        clusterDue ? this.#ask('cluster') : undefined,
        this.#askProblems(),
        this.#askSilences(),
        this.#askPlanned(),
        this.removedRuns.length > 0 ? this.#askRemovedRuns() : undefined,
        this.#tryRequest(async () => this.#setReady(await api.notReady())),
        jobsDue ? this.#fetchJobs() : undefined,
        jobsDue ? this.#ask('machine') : undefined,
        all ? this.#ask('config') : undefined,
        jobsDue || this.trouble.access ? this.#ask('access') : undefined,
      ]);
    }
    clearTimeout(this.#pollTimer); // two polls may have overlapped
    if (pref('interval') > 0) {
      this.#pollTimer = setTimeout(() => void this.#poll(), this.#idle ? hiddenEvery : 1000 * pref('interval'));
    }
  }

  /** @param {'cluster'|'config'|'access'|'machine'} what */
  async #ask(what) {
    /** @type {() => Promise<any>} */
    const ask = { cluster: api.cluster, config: api.configStatus, access: api.access, machine: api.machine }[what];
    const trouble = await this.#tryRequest(() =>
      this.#latest[what].run(ask, (answer) => {
        this[what] = answer;
        this.clusterAt = what === 'cluster' ? Date.now() : this.clusterAt;
        this.#emit(what);
      }),
    );
    if (this.trouble[what] !== trouble) {
      this.trouble[what] = trouble;
      this.#emit(what);
    }
  }

  async #askProblems() {
    const keys = () => this.problems.map(({ key, silenced }) => [key, silenced]).join();
    const take = (/** @type {OpenProblem[]} */ problems) => {
      const before = keys();
      this.problems = problems;
      if (keys() !== before) {
        this.#emit('cluster');
        void this.#fetchJobs(); // the jobs of a host change with it, without an event
      }
    };
    const error = await this.#tryRequest(() => this.#latest.problems.run(() => api.openProblems('trouble'), take));
    if (this.problemsKnown !== !error) {
      this.problemsKnown = !error;
      this.#emit('link');
    }
  }

  async #askSilences() {
    const take = (/** @type {Silence[]} */ silences) => {
      if (JSON.stringify(silences) !== JSON.stringify(this.silences)) {
        this.silences = silences;
        this.#emit('cluster');
        void this.#fetchJobs(); // no event says which jobs are affected
      }
    };
    await this.#tryRequest(() => this.#latest.silences.run(api.silences, take));
  }

  /** The agent sends no event when a planned pause begins, so this adds one. */
  async #askPlanned() {
    const take = (/** @type {PlannedPeriod[]} */ planned) => {
      const before = new Set(this.planned.map((period) => JSON.stringify(period)));
      const changed = planned.filter((period) => !before.has(JSON.stringify(period)));
      const begun = changed.filter(({ kind, begun: hasBegun }) => kind === 'pause' && hasBegun);
      this.planned = planned;
      if (begun.length > 0) {
        this.events.push(...begun.map(startEvent));
        this.#emit('events');
        void this.#fetchJobs();
      }
    };
    await this.#tryRequest(() => this.#latest.planned.run(api.planned, take));
  }

  async #askRemovedRuns() {
    const take = (/** @type {RemovedRun[]} */ runs) => {
      this.removedRuns = runs; // The banners are drawn every second.
    };
    await this.#tryRequest(() => this.#latest.removedRuns.run(api.removedRuns, take));
  }

  /** Streams events and reconnects with backoff, until #unfollow. */
  async #follow() {
    if (this.#following) {
      return;
    }
    const following = (this.#following = new AbortController());
    const { signal } = following;
    let wait = retryFrom;
    while (!signal.aborted && this.link !== 'locked') {
      try {
        await api.events({
          signal,
          after: this.#lastID,
          open: () => {
            this.#streaming = true;
            this.#streamFrom = this.#lastID ? 0 : this.now() - 5000;
            wait = retryFrom;
            this.#onSuccess();
            this.#setLink('live', '');
          },
          take: (events, lastID) => this.#take(events, lastID),
        });
      } catch (error) {
        if (!signal.aborted) {
          this.#onError(error);
        }
      }
      if (signal.aborted) {
        return;
      }
      this.#streaming = false;
      if (this.link === 'live') {
        this.#setLink('polling', this.linkError);
      }
      await new Promise((resolve) => setTimeout(resolve, wait * (0.75 + Math.random() / 2)));
      wait = Math.min(wait * 2, retryTo);
    }
    if (following === this.#following) {
      this.#unfollow();
    }
  }

  #unfollow() {
    this.#following?.abort();
    this.#following = null;
    this.#streaming = false;
  }

  /**
   * @param {AgentEvent[]} events
   * @param {string} lastID
   */
  #take(events, lastID) {
    // The agent does not know the ID from which the stream has resumed, so it has restarted and has a new list of events.
    if (events.some(({ kind, lost }) => kind === 'lost' && lost === 0)) {
      [this.events, this.#lastID] = [[], ''];
      this.#unfollow();
      this.refresh();
      return;
    }
    this.#lastID = lastID || this.#lastID;
    this.#onSuccess();
    let [all, cluster, config] = [false, false, false];
    for (const event of events) {
      // The initial fetch already covers older events.
      const fresh = Date.parse(event.at) > this.#streamFrom;
      switch (event.kind) {
        case 'lost':
          all = true;
          continue; // marks a gap in the stream; not stored
        case 'reload':
          all ||= fresh;
          config ||= fresh;
          break;
        case 'role':
        case 'member':
          cluster ||= fresh;
          all ||= fresh && this.cluster?.distribution === 'spread'; // owners may have changed
          break;
        default:
          if (fresh && event.job !== undefined) {
            if (this.omits(event.job)) {
              all ||= !isRoutine(event);
            } else {
              this.#dirty.add(event.job);
            }
          }
          all ||= fresh && event.pause?.match !== undefined;
      }
      this.events.push(event);
    }
    if (cluster) {
      void this.#ask('cluster');
      void this.#askProblems();
    }
    if (config) {
      void this.#ask('config');
      void this.#ask('access');
    }
    if (this.events.length > eventsKept) {
      this.events.splice(0, this.events.length - eventsKept);
    }
    this.#emit('events');
    if (all) {
      void this.#fetchJobs();
    } else if (this.#dirty.size > 0 && this.#batchTimer === undefined) {
      this.#batchTimer = setTimeout(() => this.#flush(), batchDelay);
    }
  }

  #flush() {
    this.#batchTimer = undefined;
    // The state of a step changes with that of the jobs before it, without an event of its own.
    const steps = this.list().filter(({ job }) => job.after);
    for (const name of this.#dirty) {
      if (this.#dirty.size > maxSingle) {
        break;
      }
      // The loop also visits the added names, and so reaches the end of the chain.
      steps.filter(({ job }) => job.after?.includes(name)).forEach(({ job }) => this.#dirty.add(job.name));
    }
    const names = [...this.#dirty];
    this.#dirty.clear();
    // An event can name another host's job without that host, for example if it arrives before the list of jobs.
    const hasUnknown = names.some((name) => !this.entries.has(name));
    if (names.length > maxSingle || hasUnknown || this.#fullBusy) {
      void this.#fetchJobs();
      return;
    }
    for (const name of names) {
      void this.touch(name);
    }
  }

  /** Fetches all jobs, one request at a time, with pauses in proportion to the response time. */
  async #fetchJobs() {
    if (this.#fullBusy) {
      this.#fullAgain = true;
      return;
    }
    this.#fullBusy = true;
    const began = performance.now();
    const asked = ++this.#asked;
    const wanted = new URLSearchParams([...this.#wanted.values()].flat());
    await this.#tryRequest(async () => this.#setJobs(await api.jobs(wanted), asked));
    void this.#askRemovedRuns();
    setTimeout(
      () => {
        this.#fullBusy = false;
        if (this.#fullAgain) {
          this.#fullAgain = false;
          void this.#fetchJobs();
        }
      },
      Math.min(4 * (performance.now() - began), 5000),
    );
  }

  /**
   * @param {() => Promise<void>} ask
   * @returns {Promise<string>} the error message, or '' on success
   */
  async #tryRequest(ask) {
    try {
      await ask();
      this.#onSuccess();
      return '';
    } catch (error) {
      this.#onError(error);
      return error instanceof api.APIError ? error.message : '';
    }
  }

  // Response handling.

  #onSuccess() {
    this.goodAt = Date.now();
    if (this.link === 'starting' || this.link === 'lost') {
      this.#setLink(pref('interval') === 0 ? 'paused' : this.#streaming ? 'live' : 'polling', '');
    }
  }

  /** @param {unknown} error */
  #onError(error) {
    if (!(error instanceof api.APIError)) {
      if (!(error instanceof DOMException && error.name === 'AbortError')) {
        console.error(error);
      }
      return;
    }
    this.linkError = error.message;
    if (error.status === 401) {
      this.#redirected = error instanceof api.SignInError;
      this.localOnly = error instanceof api.LocalOnlyError;
      this.#setLink('locked', error.message);
    } else if (error.status === 0 && this.link !== 'locked' && this.link !== 'paused') {
      this.#setLink('lost', error.message);
    } else {
      this.#emit('link');
    }
  }

  /**
   * @param {Link} link
   * @param {string} error
   */
  #setLink(link, error) {
    if (this.link !== link || this.linkError !== error) {
      this.link = link;
      this.linkError = error;
      this.#emit('link');
    }
  }

  /**
   * The Date header has a resolution of one second, so smaller offsets are ignored.
   * @param {number} serverTime
   * @param {number} from
   * @param {number} to
   */
  #setClock(serverTime, from, to) {
    const estimate = serverTime + 500 - (from + to) / 2;
    if (!this.#offsetKnown || Math.abs(estimate - this.#offset) > 1000 + (to - from)) {
      this.#offset = Math.abs(estimate) < 1000 ? 0 : estimate;
      this.#offsetKnown = true;
    }
  }

  /**
   * @param {Job} job
   * @param {number} order
   * @param {number} asked
   */
  #put(job, order, asked) {
    const before = this.entries.get(job.name);
    if (before && before.asked > asked) {
      before.order = order; // the rest of this response is outdated
      return;
    }
    this.entries.set(job.name, this.#entryOf(job, order, asked, before));
  }

  /**
   * @param {Job} job
   * @param {number} order
   * @param {number} asked
   * @param {Entry} [before]
   * @returns {Entry}
   */
  #entryOf(job, order, asked, before) {
    const seconds = job.next_in ?? job.scheduled_in;
    const willNotRun = this.lacksLeader(job) || job.blocked || job.host_away || runsNowhere(job) || skipsFirings(job);
    let nextAt = seconds === null || willNotRun ? null : this.now() + 1000 * seconds;
    // Ignore small differences, so that countdowns do not jump.
    if (nextAt !== null && before?.nextAt && Math.abs(before.nextAt - nextAt) < 1500) {
      nextAt = before.nextAt;
    }
    return {
      job,
      health: healthOf(job),
      failing: failing(job),
      paused: anyPause(job) !== undefined,
      nodes: [
        ...new Set(
          job.running
            ? activeRuns(job).map((run) => run.node)
            : [job.host ?? condition(job, 'failing')?.node ?? job.last_run?.node ?? ''],
        ),
      ].filter(Boolean),
      nextAt,
      text: [job.name, job.former_names, job.description, job.command, job.last_error].join('\n').toLowerCase(),
      order,
      asked,
    };
  }

  /** @param {JobGroup} group @param {number} order @param {number} asked @returns {Group} */
  #groupOf(group, order, asked) {
    const sample = this.#entryOf(group.sample, order, asked, this.groups.get(group.name)?.sample);
    sample.text += `\n${group.hosts.join('\n')}`.toLowerCase();
    if (group.running > 0) {
      sample.job = { ...sample.job, running: true };
      sample.health = 'running';
    }
    return { ...group, sample };
  }

  /** @param {GroupedJobs} all @param {number} asked */
  #setJobs({ jobs, groups }, asked) {
    const names = new Set(jobs.map((job) => job.name));
    let list = this.entries.size !== names.size || this.groups.size !== groups.length;
    this.groups = new Map(groups.map((group, i) => [group.name, this.#groupOf(group, jobs.length + i, asked)]));
    for (const name of this.entries.keys()) {
      if (!names.has(name)) {
        this.entries.delete(name);
        list = true;
      }
    }
    jobs.forEach((job, order) => {
      list ||= this.entries.get(job.name)?.order !== order;
      this.#put(job, order, asked);
    });
    this.jobsAt = Date.now();
    this.loaded = true;
    this.#emit('jobs', list ? null : names);
  }

  /** @param {string} reason */
  #setReady(reason) {
    if (this.notReady !== reason) {
      this.notReady = reason;
      this.#emit('link');
    }
  }
}

export const store = new Store();
