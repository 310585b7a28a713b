// Banners at the top of the page. The most urgent one is shown, and the others are folded into one line.

/** @import {Cluster, Problem} from '../api/types.js' */
import * as actions from '../actions/actions.js';
import { button, find, h, isolated, replace, setText } from '../lib/dom.js';
import * as format from '../lib/format.js';
import { reloadView } from '../routing/deep-links.js';
import { standbys } from '../cluster/members.js';
import { isMissing } from '../health/node-problems.js';
import { ignoreClickAfterMove } from '../widgets/misclick-guard.js';
import { store } from '../state/store.js';
import { ignored, unsilencedTroubles } from '../health/summary.js';

/**
 * @typedef {object} Alert
 * @property {string} id identifies the element in updates and tests
 * @property {'alarm'|'bad'|'warning'|'note'} kind
 * @property {string} title
 * @property {string} text
 * @property {[string, () => void][]} [acts]
 * @property {Problem[]} [problems]
 */

const maxProblems = 5;

/** Describes each configuration conflict. @param {Cluster} cluster */
export function conflictWords(cluster) {
  const words = [];
  if (cluster.conflict_names?.length) {
    words.push(`duplicate nodeName (${cluster.conflict_names.join(', ')})`);
  }
  if (cluster.size_conflict) {
    words.push(
      `cluster size mismatch (${cluster.conflicting_sizes?.join(', ')} on other nodes, ${cluster.cluster_size} here)`,
    );
  }
  if (cluster.policy_conflict) {
    words.push(`coordination policy mismatch (${cluster.conflicting_policies?.join('; ')})`);
  }
  return words;
}

/** @type {[string, () => void][]} */
const look = [
  [
    'Nodes',
    () => {
      location.hash = '#nodes';
    },
  ],
];

/** @param {Cluster} cluster @returns {Alert[]} */
function clusterAlerts(cluster) {
  if (!cluster.enabled) {
    return cluster.error
      ? [
          {
            id: 'cluster-error-banner',
            kind: 'alarm',
            title: 'CLUSTER ALERT — this node could not join',
            text: `${cluster.error}. Leader jobs do not run on this node. PreferLeader and EveryNode jobs still do.`,
          },
        ]
      : [];
  }
  /** @type {Alert[]} */
  const list = [];
  if (cluster.confined) {
    list.push({
      id: 'confined-banner',
      kind: 'note',
      title: 'Confined worker',
      text: 'This page shows only this host. Open the dashboard of a voter to see the whole cluster.',
    });
  }
  if (cluster.elect_leader && cluster.conflict) {
    list.push({
      id: 'conflict-banner',
      kind: 'alarm',
      title: 'CLUSTER ALERT — conflict',
      text: `${conflictWords(cluster).join('; ')}. Leader jobs are paused on this node until the conflict is resolved.`,
      acts: look,
    });
  } else if (cluster.no_vote) {
    list.push({ id: 'vote-banner', kind: 'warning', title: 'NO VOTE', text: cluster.no_vote, acts: look });
  } else if (cluster.elect_leader && !cluster.quorate) {
    list.push(
      cluster.backend === 'gossip'
        ? {
            id: 'quorum-banner',
            kind: 'alarm',
            title: 'CLUSTER ALERT — no quorum',
            text: `Leader jobs have stopped on this node. They need ${cluster.quorum} of the ${cluster.cluster_size} voters to agree, but only ${format.count(cluster.agreeing ?? 1, 'does', 'do')}.`,
            acts: look,
          }
        : {
            id: 'store-banner',
            kind: 'alarm',
            title: 'CLUSTER ALERT — lease store unreachable',
            text: `This node cannot read ${cluster.backend}, so it does not run Leader jobs.`,
            acts: look,
          },
    );
  }
  return list;
}

/** @returns {Alert[]} */
function connectionAlerts() {
  if (store.signedOut) {
    return [
      {
        id: 'locked-banner',
        kind: 'warning',
        title: 'Signed out',
        text: 'Your session has ended. Sign in again to continue.',
        acts: [['Sign in', reloadView]],
      },
    ];
  }
  if (store.link === 'locked' && store.localOnly) {
    return [
      {
        id: 'locked-banner',
        kind: 'warning',
        title: 'Access denied',
        text: `${store.linkError}.`,
        acts: [['Try again', reloadView]],
      },
    ];
  }
  if (store.link === 'locked') {
    return [
      {
        id: 'locked-banner',
        kind: 'warning',
        title: 'Token needed',
        text: 'This agent requires a token.',
        acts: [['Enter token', () => document.dispatchEvent(new CustomEvent('locked'))]],
      },
    ];
  }
  if (store.link === 'paused') {
    return [
      {
        id: 'paused-banner',
        kind: 'warning',
        title: 'Updates paused',
        text: 'Updates are turned off in the settings.',
        acts: [['Refresh', () => store.refresh()]],
      },
    ];
  }
  if (!store.loaded && (store.link === 'lost' || store.linkError)) {
    return [
      {
        id: 'stale-banner',
        kind: 'alarm',
        title: 'NO CONNECTION',
        text: `${store.linkError || 'the agent is not responding'}. Trying again.`,
      },
    ];
  }
  if (store.loaded && (store.link === 'lost' || store.stale)) {
    return [
      {
        id: 'stale-banner',
        kind: 'alarm',
        title: 'STALE DATA',
        text: `The agent has not responded since ${format.time(store.goodAt)}${store.linkError ? ` (${store.linkError})` : ''}. The page shows the last known state.`,
        acts: [['Try now', () => store.refresh()]],
      },
    ];
  }
  return [];
}

/** @returns {Alert[]} */
function agentAlerts() {
  /** @type {Alert[]} */
  const list = [];
  const { cluster, notReady, trouble } = store;
  if (trouble.cluster && store.link !== 'lost' && store.link !== 'locked' && !store.stale) {
    list.push({
      id: 'cluster-stale-banner',
      kind: 'bad',
      title: 'CLUSTER STATE UNKNOWN',
      text: `Could not load the cluster state (${trouble.cluster}). The page shows the last known state.`,
    });
  }
  if ((cluster?.stopping && !cluster.no_vote) || notReady) {
    list.push({
      id: 'stopping-banner',
      kind: 'bad',
      title: 'AGENT STOPPING',
      text: `${cluster?.stopping ? 'This node is waiting for its running jobs to finish, and will not start new runs' : notReady}.`,
    });
  }
  return list;
}

/** The problems of the host that serves the page. @returns {Alert[]} */
function hostAlerts() {
  /** @type {Alert[]} */
  const list = [];
  const { config } = store;
  if (config?.state === 'failed') {
    const inEffect = config.settings_loaded
      ? "The host's new settings were loaded, but the previous jobs stay in effect."
      : `The configuration loaded at ${format.when(config.loaded_at, store.now())} stays in effect.`;
    list.push({
      id: 'reload-banner',
      kind: 'bad',
      title: 'RELOAD FAILED',
      text: `The configuration read at ${format.when(config.at, store.now())} has ${format.count(config.errors.length, 'error')}. ${inEffect}`,
      problems: config.errors,
      acts: store.may('reload') ? [['Reload', () => void actions.reload()]] : [],
    });
  }
  if (ignored().length > 0) {
    list.push({
      id: 'ignored-banner',
      kind: 'bad',
      title: 'NOT IN EFFECT',
      text: 'The agent ignores these parts of its configuration.',
      problems: ignored(),
    });
  }
  if (store.machine?.undelivered) {
    list.push({
      id: 'undelivered-banner',
      kind: 'bad',
      title: 'NOTIFICATIONS NOT DELIVERED',
      text: 'Fix the receiver, and then check it with "yacron2 report test".',
      problems: store.machine.undelivered.map(({ at, job = '', hook, reporter, error }) => ({
        job,
        message: `${hook} by ${reporter} at ${format.when(at, store.now())}: ${error}`,
      })),
    });
  }
  const silenced = store.silences.some(({ match, node }) => !match && node === store.machine?.name);
  return silenced ? list.map((alert) => ({ ...alert, kind: 'note', title: `${alert.title} (silenced)` })) : list;
}

/** Nodes that do not answer. @returns {Alert[]} */
function problemAlerts() {
  const nodes = unsilencedTroubles()
    .filter(isMissing)
    .map(({ node = '' }) => node);
  return nodes.length > 0
    ? [
        {
          id: 'problem-banner',
          kind: 'bad',
          title: `${format.listed(nodes)} ${nodes.length > 1 ? 'are' : 'is'} not responding.`,
          text: '',
          acts: look,
        },
      ]
    : [];
}

/** Nodes that are drained or have no vote, which is easy to forget. @returns {Alert[]} */
function standbyAlerts() {
  const [first, ...more] = standbys(store.cluster, store.now()).filter(
    ({ name, label }) => name !== store.node || label !== 'no vote',
  );
  return first
    ? [
        {
          id: 'standby-banner',
          kind: 'note',
          title: first.words,
          text: format.listed(more.map(({ name, label }) => `${name}: ${label}`)),
          acts: look,
        },
      ]
    : [];
}

/** Runs that continue although their jobs were renamed or removed. @returns {Alert[]} */
function removedRunAlerts() {
  const runs = store.removedRuns;
  const [first] = runs;
  return first
    ? [
        {
          id: 'removed-banner',
          kind: 'warning',
          title: `${format.count(runs.length, 'run of a removed job is', 'runs of removed jobs are')} in progress.`,
          text: format.listed(runs.map(({ job, node }) => `${job} on ${node}`)),
          acts: runs
            .filter((run) => store.mayOperateOn(run.job))
            .slice(0, maxProblems)
            .map((run) => [`Stop ${run.job} on ${run.node}`, () => void actions.askCancelRemoved(run)]),
        },
      ]
    : [];
}

/** All alerts, the most urgent first. */
function currentAlerts() {
  /** @type {Record<Alert['kind'], number>} */
  const weight = { alarm: 0, bad: 1, warning: 2, note: 3 };
  const reported = [
    ...(store.cluster ? clusterAlerts(store.cluster) : []),
    ...agentAlerts(),
    ...hostAlerts(),
    ...problemAlerts(),
    ...removedRunAlerts(),
    ...standbyAlerts(),
  ].sort((a, b) => weight[a.kind] - weight[b.kind]);
  // Without a connection, all other alerts may be out of date.
  return [...connectionAlerts(), ...reported];
}

class AlertBar extends HTMLElement {
  /** @type {Map<string, {element: HTMLElement, problems: string}>} */
  #shown = new Map();
  #json = '';
  #height = 0;
  #movedAt = -Infinity;
  #first = h('div');
  #others = h('div');
  #summary = h('summary');
  #fold = h('details', { hidden: true, 'data-testid': 'more-banners' }, this.#summary, this.#others);

  connectedCallback() {
    this.append(this.#first, this.#fold);
    for (const part of [this, find(document, 'main', HTMLElement)]) {
      part.addEventListener('click', (event) => ignoreClickAfterMove(event, this.#movedAt), { capture: true });
    }
    for (const topic of /** @type {const} */ (['link', 'cluster', 'config', 'access', 'jobs', 'tick'])) {
      store.on(topic, () => this.#draw());
    }
  }

  #draw() {
    const alerts = currentAlerts();
    document.body.classList.toggle(
      'stale',
      alerts.some((alert) => alert.id === 'stale-banner' || alert.id === 'locked-banner'),
    );
    for (const [id, { element }] of this.#shown) {
      if (!alerts.some((alert) => alert.id === id)) {
        element.remove();
        this.#shown.delete(id);
      }
    }
    const [first, ...others] = alerts;
    if (first) {
      this.#put(first, this.#first, 0);
    }
    this.#drawFold(others);
    const json = JSON.stringify(alerts);
    if (this.#json !== json) {
      this.#json = json;
      // Reading the height forces a layout, so do it only after a change.
      const height = this.offsetHeight;
      if (this.#height !== height) {
        this.#height = height;
        this.#movedAt = performance.now();
      }
    }
  }

  /** @param {Alert[]} alerts */
  #drawFold(alerts) {
    this.#fold.hidden = alerts.length === 0;
    if (this.#fold.hidden) {
      this.#fold.open = false;
      return;
    }
    this.#summary.className = `alert ${alerts[0].kind}`;
    setText(this.#summary, `${alerts.length} more: ${alerts.map(({ title }) => title).join(' · ')}`);
    alerts.forEach((alert, i) => this.#put(alert, this.#others, i));
  }

  /**
   * Creates an alert, or updates it in place to keep the focus.
   * @param {Alert} alert
   * @param {HTMLElement} parent
   * @param {number} i its position in parent
   */
  #put(alert, parent, i) {
    const key = JSON.stringify([alert.problems, (alert.acts ?? []).map(([label]) => label)]);
    let shown = this.#shown.get(alert.id);
    if (!shown) {
      shown = {
        element: h(
          'div',
          {},
          h('strong', {}, isolated('')),
          h('span', { class: 'what' }, isolated('')),
          h('span', { class: 'acts' }),
          h('ul', { class: 'problems', tabindex: '0', hidden: true }),
        ),
        problems: '',
      };
      shown.element.dataset['testid'] = alert.id;
      this.#shown.set(alert.id, shown);
    }
    const { element } = shown;
    if (parent.children[i] !== element) {
      parent.insertBefore(element, parent.children[i] ?? null);
    }
    element.className = `alert ${alert.kind}`;
    const [title, what, acts, problems] = /** @type {HTMLElement[]} */ ([...element.children]);
    setText(/** @type {Element} */ (title.firstElementChild), alert.title);
    setText(/** @type {Element} */ (what.firstElementChild), alert.text);
    if (shown.problems !== key) {
      shown.problems = key;
      const focused = acts.contains(document.activeElement);
      replace(acts, ...(alert.acts ?? []).map(([label, act]) => button(label, act, { class: 'small' })));
      if (focused) {
        /** @type {HTMLElement|null} */ (acts.firstElementChild)?.focus();
      }
      problems.hidden = !alert.problems?.length;
      const list = alert.problems ?? [];
      replace(
        problems,
        ...list.slice(0, maxProblems).map(problemItem),
        list.length > maxProblems ? h('li', {}, `… and ${list.length - maxProblems} more`) : null,
      );
    }
  }
}

/** @param {Problem} problem */
function problemItem(problem) {
  const place = [problem.file, problem.line, problem.column]
    .filter((part) => part !== undefined && part !== '')
    .join(':');
  return h(
    'li',
    {},
    place ? isolated(place, 'mono') : null,
    place ? ' ' : null,
    problem.job ? h('span', {}, 'job ', isolated(problem.job), ': ') : null,
    isolated(problem.message),
    problem.hint ? h('span', { class: 'dim' }, ' — ', isolated(problem.hint)) : null,
    problem.source ? h('pre', { tabindex: '0' }, isolated(problem.source)) : null,
  );
}

customElements.define('alert-bar', AlertBar);
