// The Nodes page: problems and the work of each host, followed by the cluster as this node sees it.

/** @import {Cluster, OpenProblem, Peer} from '../api/types.js' */
import * as actions from '../actions/actions.js';
import { conflictWords } from '../shell/alert-bar.js';
import { button, h, isolated, labelledTable, redraw, replace, setText } from '../lib/dom.js';
import * as format from '../lib/format.js';
import { leaseGraph, membersGraph } from './members-graph.js';
import { isStopping, remaining, role, roleOf, standbys, statuses } from './members.js';
import './node-differences.js';
import { withoutCluster } from './no-cluster.js';
import { effectOf, hasBanner, isMissing, isWarning, stopsCluster, unhealthyPeers } from '../health/node-problems.js';
import { askSilence } from '../actions/silences.js';
import { jobsLink, WorkTable } from './work-table.js';
import { store } from '../state/store.js';
import { agreement, allJobs, unsilencedTroubles } from '../health/summary.js';

// A graph with more nodes is unreadable.
const maxDrawn = 12;

class ClusterPanel extends HTMLElement {
  #drawn = '';
  #head = h('h1');
  #work = new WorkTable();
  #agreement = h('h2', { 'data-testid': 'agreement' });
  #summary = h('p', { class: 'dim', 'data-testid': 'cluster-summary' });
  #idents = h('p', { class: 'dim' });
  #problems = h('div', { class: 'node-problems' });
  #body = h('div', { class: 'panel-body' });

  connectedCallback() {
    this.dataset['testid'] = 'cluster-panel';
    this.setAttribute('role', 'region');
    this.setAttribute('aria-label', 'Cluster');
    this.append(
      this.#head,
      this.#problems,
      this.#work.element,
      this.#agreement,
      this.#summary,
      this.#idents,
      this.#body,
    );
    this.#problems.after(document.createElement('node-differences'));
    this.#body.after(document.createElement('recent-events'));
    store.on('cluster', () => this.#draw());
    store.on('jobs', () => this.#draw());
    store.on('link', () => this.#draw());
    store.on('tick', () => this.#tick());
    document.addEventListener('route', () => this.#tick());
    this.#draw();
  }

  #draw() {
    const { cluster } = store;
    const id = store.config?.job_set_id ?? '';
    redraw(this.#idents, [store.version, id], () => [
      'Version',
      button(store.version || '–', () => void actions.copy(store.version, 'the version'), {
        class: 'plain small mono',
      }),
      'Job set',
      button(format.shortID(id), () => void actions.copy(id, 'the job-set ID'), {
        class: 'plain small mono',
        title: id,
      }),
    ]);
    const listed = store.problems.filter((problem) => stopsCluster(problem) || !hasBanner(problem, cluster));
    const missing = listed.filter(isMissing);
    const problems =
      missing.length > 1
        ? [missingRemark(missing), ...listed.filter((problem) => !isMissing(problem)).map(problemRemark)]
        : listed.map(problemRemark);
    redraw(
      this.#problems,
      problems.map((remark) => remark.textContent),
      () => problems,
    );
    this.classList.toggle('old', store.trouble.cluster !== '');
    if (!cluster?.enabled) {
      this.#drawn = '';
      const [head, text] = cluster ? withoutCluster(cluster, store.node, store.notReady) : ['Loading …', ''];
      setText(this.#head, head);
      replace(this.#summary);
      this.#agreement.hidden = true;
      replace(this.#body, h('p', { class: cluster?.error ? 'is-failed' : 'dim' }, isolated(text)));
      return;
    }
    setText(this.#head, headline(cluster, missing.length));
    this.#agreement.hidden = false;
    const owned = cluster.owned_jobs ? new Map(Object.entries(cluster.owned_jobs)) : null;
    // #tick updates the time-dependent fields in place, to avoid flicker.
    const key = JSON.stringify(cluster, (name, value) =>
      name === 'last_seen' || name === 'ahead' || name === 'within' || name === 'expiry' ? undefined : value,
    );
    if (key !== this.#drawn) {
      this.#drawn = key;
      setText(this.#agreement, cluster.no_vote ? 'This node has no vote' : agreement() || 'There is no leader');
      replace(this.#summary, ...summary(cluster, owned));
      const voters = {
        ...cluster,
        peers: cluster.peers.filter((peer) => roleOf(cluster, peer.node_name) !== 'worker'),
      };
      replace(
        this.#body,
        voters.peers.length > maxDrawn
          ? null
          : h(
              'div',
              { class: 'drawing' },
              cluster.lease ? leaseGraph(cluster) : membersGraph(voters),
              cluster.lease ? null : legend(),
            ),
        h(
          'div',
          { class: 'details' },
          ...notes(cluster).map(([text, kind]) => h('p', { class: `remark ${kind}`, text })),
          cluster.lease ? leaseTable(cluster, owned) : peerTable(cluster, owned),
          certificates(cluster),
        ),
      );
    }
    this.#tick();
  }

  #tick() {
    if (this.hidden) {
      return;
    }
    this.#work.draw();
    const { cluster } = store;
    const now = store.now();
    for (const cell of this.querySelectorAll('[data-seen]')) {
      const peer = cluster?.peers.find((p) => p.host === cell.getAttribute('data-seen'));
      setText(cell, peer?.last_seen ? format.age(now - Date.parse(peer.last_seen)) : 'never');
    }
    for (const cell of this.querySelectorAll('[data-skew]')) {
      const peer = cluster?.peers.find((p) => p.host === cell.getAttribute('data-skew'));
      setText(cell, peer?.clock ? aheadText(peer.clock) : '–');
      cell.classList.toggle('is-failed', peer?.clock?.excessive === true);
    }
    const expiry = this.querySelector('[data-expiry]');
    if (expiry) {
      const end = cluster?.lease?.['expiry'];
      setText(
        expiry,
        typeof end === 'string' ? `${format.countdown(Date.parse(end) - now)} (${format.utc(end)})` : '–',
      );
    }
  }
}

/** @param {{node_name?: string|null, tags?: string[]}} node */
const tags = (node) => [
  ...[roleOf(store.cluster, node.node_name)]
    .filter(Boolean)
    .map((text) => h('span', { class: 'chip', title: 'Role' }, text)),
  ...(node.tags ?? []).map((tag) => h('bdi', { class: 'chip dim', title: 'Tag' }, tag)),
  ...standbys(store.cluster, store.now())
    .filter(({ name }) => name === node.node_name)
    .map(({ label }) => h('span', { class: 'chip is-warning' }, label)),
];

/** @param {Cluster} cluster @param {number} missing how many nodes are not responding */
function headline(cluster, missing) {
  if (missing > 0) {
    return `${format.count(missing, 'node is', 'nodes are')} not responding`;
  }
  if (cluster.no_vote) {
    return 'This node has no vote';
  }
  if (store.problems.some(stopsCluster)) {
    return 'The cluster cannot run Leader jobs';
  }
  return unsilencedTroubles().length > 0 ? 'The cluster needs attention' : 'The cluster is working';
}

/** One notice for several missing nodes, which unfolds the notice of each. @param {OpenProblem[]} problems */
function missingRemark(problems) {
  const names = problems.map(({ node = '' }) => node);
  const text = `${format.listed(names)} are not responding.${effectOf(problems, allJobs())}`;
  return h(
    'details',
    { class: problems.every(({ silenced }) => silenced) ? 'remark' : 'remark bad', 'data-testid': 'missing-nodes' },
    h('summary', {}, isolated(text)),
    ...problems.map(problemRemark),
  );
}

/** @param {OpenProblem} problem */
function problemRemark(problem) {
  const { code, node, cause, repair, silenced } = problem;
  const warning = isWarning({ code });
  const place = node ? jobsLink(node) : 'Cluster';
  return h(
    'div',
    { class: silenced || warning ? 'remark' : 'remark bad' },
    h('strong', {}, node === store.node ? 'On this node' : place),
    silenced ? ' (silenced): ' : ': ',
    isolated(cause.replace(/[^.?]$/, '$&.') + (warning ? '' : effectOf([problem], allJobs()))),
    repair && h('p', { class: 'dim' }, isolated(repair)),
    node &&
      !silenced &&
      store.mayOperateOn() &&
      h(
        'p',
        {},
        button('Silence', () => askSilence('', node), { class: 'small' }),
      ),
  );
}

/**
 * @param {Cluster} cluster
 * @param {Map<string, number>|null} owned
 */
function summary(cluster, owned) {
  const parts = [h('span', {}, isolated(cluster.node_name ?? ''), ...tags(cluster))];
  if (cluster.lease) {
    parts.push(h('span', {}, cluster.backend ?? ''));
  }
  if (cluster.elect_leader && !cluster.no_vote) {
    if (!cluster.lease) {
      parts.push(
        h(
          'span',
          { class: cluster.quorate ? 'is-ok' : 'is-failed' },
          `quorum ${cluster.quorate ? 'ok' : 'lost'} (need ${cluster.quorum})`,
        ),
      );
    }
    parts.push(
      h(
        'span',
        { class: cluster.conflict || !cluster.quorate ? 'is-failed' : cluster.is_leader ? 'is-running' : '' },
        isolated(role(cluster)),
      ),
    );
  }
  if (owned) {
    parts.push(h('span', {}, `owns ${owned.get(cluster.node_name ?? '') ?? 0}`));
  }
  return parts.flatMap((part, i) => (i === 0 ? [part] : [h('span', { class: 'faint' }, ' · '), part]));
}

/**
 * Warnings and explanations about the cluster's state.
 * @param {Cluster} cluster
 * @returns {[string, string][]}
 */
function notes(cluster) {
  /** @type {[string, string][]} */
  const list = [];
  for (const words of conflictWords(cluster)) {
    list.push([`⚠ ${words} — Leader jobs paused`, 'bad']);
  }
  if (cluster.elect_leader && !cluster.lease && !cluster.conflict && !cluster.quorate && !cluster.no_vote) {
    list.push([
      `${cluster.quorum} nodes must agree with each other. Until then, Leader jobs wait, and PreferLeader jobs run on the first available node.`,
      'bad',
    ]);
  }
  const apart = cluster.peers.filter((peer) => peer.clock?.excessive);
  if (apart.length > 0) {
    list.push([
      `The clock of ${apart.map((peer) => peer.node_name ?? peer.host).join(', ')} differs too much from this node's clock. Leader jobs need the clocks to be within two seconds of each other.`,
      'bad',
    ]);
  }
  for (const { words } of standbys(cluster, store.now())) {
    list.push([words, '']);
  }
  if (!cluster.elect_leader) {
    list.push(['Leader election is off: every node runs every job.', '']);
  }
  return list;
}

/**
 * @param {Cluster} cluster
 * @param {Map<string, number>|null} owned
 */
function peerTable(cluster, owned) {
  const skews = cluster.peers.some((peer) => peer.clock);
  const certs = cluster.peers.some((peer) => peer.certificate_expires);
  const heads = [
    'Node',
    'Address',
    owned ? 'Owns' : '',
    'Status',
    'Job set',
    'Last seen',
    skews ? 'Clock' : '',
    certs ? 'Certificate' : '',
  ].filter(Boolean);
  const peers = cluster.peers.filter((peer) => peer.status !== 'self');
  const voters = peers.filter((peer) => roleOf(cluster, peer.node_name) === 'voter');
  // A node without a vote and the others are not peers of each other.
  const others = (cluster.roster ?? []).filter(
    ({ name, vote }) =>
      name !== cluster.node_name &&
      (!vote || cluster.no_vote) &&
      !cluster.peers.some((peer) => peer.node_name === name),
  );
  return h(
    'div',
    { class: 'scrolled', tabindex: '0', role: 'group', 'aria-label': 'Nodes' },
    labelledTable(
      heads,
      [
        ...[...new Set([...unhealthyPeers(cluster), thisNode(cluster), ...voters, ...peers])].map((peer) =>
          peerRow(peer, cluster, owned, skews, certs),
        ),
        ...others.map(({ name, address, vote, note }) =>
          h(
            'tr',
            {},
            h('td', {}, isolated(name), ...tags({ node_name: name })),
            h('td', { class: 'tight' }, isolated(address, 'mono')),
            owned && h('td'),
            h('td', { colspan: heads.length - heads.indexOf('Status') }, isolated(note ?? (vote ? 'has a vote' : ''))),
          ),
        ),
      ],
      { 'data-testid': 'peer-table' },
    ),
  );
}

/**
 * The node that serves the page, in the form of a peer.
 * @param {Cluster} cluster
 * @returns {Peer}
 */
function thisNode(cluster) {
  const member = cluster.roster?.find(({ name }) => name === cluster.node_name);
  const certificate = cluster.certificates?.find(({ use }) => use === 'cluster');
  return {
    host: member?.address ?? cluster.peers.find(({ status }) => status === 'self')?.host ?? '',
    status: 'self',
    node_name: cluster.node_name ?? null,
    job_set_id: cluster.job_set_id ?? null,
    tags: cluster.tags,
    stopping: cluster.stopping && !cluster.no_vote,
    certificate_expires: certificate?.expires,
    certificate_renew_at: certificate?.renew_at,
    last_seen: null,
    last_error: null,
    mismatch_streak: 0,
  };
}

/**
 * @param {Peer} peer
 * @param {Cluster} cluster
 * @param {Map<string, number>|null} owned
 * @param {boolean} skews
 * @param {boolean} certs
 */
function peerRow(peer, cluster, owned, skews, certs) {
  const { kind, glyph, words } = statuses[peer.status];
  const self = peer.status === 'self';
  const id = peer.job_set_id ?? '';
  const differs = id !== '' && id !== cluster.job_set_id && peer.status !== 'agreed';
  return h(
    'tr',
    { 'data-host': peer.host, 'data-status': peer.status },
    h(
      'td',
      {},
      peer.node_name === null ? '–' : jobsLink(peer.node_name),
      ...tags(peer),
      peer.node_name !== null && peer.node_name === cluster.leader && !cluster.conflict
        ? h('span', { class: 'chip' }, 'leader')
        : null,
      isStopping(peer, cluster) ? h('span', { class: 'chip is-warning' }, 'stopping') : null,
      peer.impaired ? h('span', { class: 'chip is-warning' }, 'disk failing') : null,
    ),
    h('td', { class: 'tight' }, isolated(peer.host, 'mono')),
    owned ? h('td', { class: 'tight' }, String(owned.get(peer.node_name ?? '') ?? 0)) : null,
    h(
      'td',
      { class: `${peer.away ? 'dim' : kind} roomy`, title: words },
      h('span', { 'aria-hidden': 'true' }, `${glyph} `),
      peer.away ? 'away' : self ? 'this node' : peer.status,
      peer.mismatch_streak > 0
        ? h('span', { class: 'dim' }, ` for ${format.count(peer.mismatch_streak, 'check')}`)
        : null,
      peer.last_error ? h('div', { class: 'dim small-text' }, isolated(peer.last_error)) : null,
    ),
    h(
      'td',
      { class: 'tight' },
      id === ''
        ? '–'
        : button(format.shortID(id), () => void actions.copy(id, 'the job-set ID'), {
            class: `plain small mono${differs ? ' is-warning' : ''}`,
            title: `${id}${differs ? '\ndiffers from this node' : ''}`,
          }),
    ),
    h('td', { class: 'tight dim', 'data-seen': !self && peer.host }, 'now'),
    skews ? h('td', { class: 'tight', 'data-skew': peer.host, title: 'Clock offset from this node' }, '–') : null,
    certs
      ? h(
          'td',
          { class: 'tight' },
          peer.certificate_expires ? expiryText(peer.certificate_expires, peer.certificate_renew_at) : '–',
        )
      : null,
  );
}

/**
 * Formats a clock offset. One within the measurement error is shown as "in sync".
 * @param {{ahead: number, within: number}} clock
 */
function aheadText({ ahead, within }) {
  const apart = Math.abs(ahead);
  if (apart <= Math.max(within, 0.01)) {
    return 'in sync';
  }
  return `${format.duration(apart)} ${ahead > 0 ? 'ahead' : 'behind'}`;
}

/** @param {string} end @param {string} [renewAt] */
function expiryText(end, renewAt) {
  const { days, kind } = remaining(end, store.now(), renewAt);
  return h(
    'span',
    { class: kind, title: format.utc(end) },
    days < 0 ? 'expired' : `${format.coarse(days * 86_400)} left`,
  );
}

/** @type {Record<string, string>} */
const uses = { cluster: 'Certificate of this node', cluster_ca: 'Cluster CA', web: 'Certificate of this API' };

/** @param {Cluster} cluster */
function certificates(cluster) {
  const list = cluster.certificates ?? [];
  return list.length === 0
    ? null
    : h(
        'p',
        { class: 'certificates dim', 'data-testid': 'certificates' },
        ...list.flatMap(({ use, expires: end, renew_at: renewAt }, i) => [
          i > 0 ? ' · ' : null,
          `${uses[use] ?? use}: `,
          expiryText(end, renewAt),
        ]),
      );
}

/**
 * @param {Cluster} cluster
 * @param {Map<string, number>|null} owned
 */
function leaseTable(cluster, owned) {
  const owners = owned && [...owned].map(([name, jobs]) => `${name} owns ${jobs}`).join(', ');
  const lease = Object.entries({ ...cluster.lease, jobs: owners }).filter(([, value]) => value !== null);
  return h(
    'dl',
    { class: 'pairs' },
    h('dt', {}, 'this node'),
    h('dd', {}, isolated(cluster.node_name ?? '')),
    ...lease.flatMap(([key, value]) => [
      h('dt', {}, isolated(key)),
      key === 'expiry' ? h('dd', { 'data-expiry': true }) : h('dd', {}, isolated(String(value))),
    ]),
  );
}

function legend() {
  return h(
    'p',
    { class: 'legend faint' },
    ...Object.entries({ both: 'agree', one: '→ one way', none: '✕ disagree', unknown: 'unknown' }).map(
      ([kind, label]) => h('span', {}, h('span', { class: `key key-${kind}` }), label),
    ),
  );
}

customElements.define('cluster-panel', ClusterPanel);
