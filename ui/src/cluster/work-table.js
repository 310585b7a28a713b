// The table of what each host is running and owns.

/** @import {HostWork} from './host-work.js' */
import { runAddress } from '../routing/fragments.js';
import { button, h, isolated, labelledTable, redraw } from '../lib/dom.js';
import { count, when } from '../lib/format.js';
import { hostWork } from './host-work.js';
import { isMissing } from '../health/node-problems.js';
import { isRemoved, standbys } from './members.js';
import { store } from '../state/store.js';

const fewHosts = 12;
const fewRuns = 4;

/** The name of a node, as a link to its jobs. @param {string} name */
export const jobsLink = (name) =>
  h('a', { href: `?node=${encodeURIComponent(name)}#jobs`, title: 'Show its jobs' }, isolated(name));

export class WorkTable {
  element = h('div', { class: 'work', 'data-testid': 'work-table' });
  #expanded = false;

  draw() {
    const { cluster, groups } = store;
    // Replacing an element while it is pressed would lose the click.
    if (!cluster || this.element.matches(':active')) {
      return;
    }
    const jobs = store.list().map(({ job }) => job);
    const hosts = store.nodes.filter((host) => !isRemoved(cluster, host));
    const all = hostWork(hosts, jobs, groups, cluster);
    const shown = this.#expanded ? all : all.slice(0, fewHosts);
    const states = shown.map(({ host }) => stateOf(host));
    // The list of jobs does not say on which hosts the healthy jobs of a group are running.
    const spread = [...groups.values()]
      .filter(({ running }) => running > 0)
      .map(({ name, running }) => `${name} is running on ${count(running, 'host')}.`);
    const toggle = () => {
      this.#expanded = !this.#expanded;
      this.draw();
    };
    redraw(this.element, [shown, states, spread, all.length], () => [
      all.length > 0 &&
        labelledTable(
          ['Host', 'Running now', ...(cluster.enabled ? ['Owns'] : [])],
          shown.map((work, i) => row(work, states[i], cluster.enabled)),
        ),
      spread.length > 0 && h('p', { class: 'dim' }, isolated(spread.join(' '))),
      all.length > fewHosts &&
        button(this.#expanded ? 'Show fewer' : `Show all ${all.length}`, toggle, { id: 'all-work', class: 'small' }),
    ]);
  }
}

/** Why a host does not take work, or ''. @param {string} host */
function stateOf(host) {
  if (store.problems.some((problem) => isMissing(problem) && problem.node === host)) {
    return 'not responding';
  }
  const isAway = store.cluster?.peers.some((peer) => peer.away && peer.node_name === host);
  return isAway ? 'away' : (standbys(store.cluster, 0).find(({ name }) => name === host)?.label ?? '');
}

/**
 * @param {HostWork} work
 * @param {string} state
 * @param {boolean} inCluster
 */
function row({ host, runs, owned, own }, state, inCluster) {
  const running = runs
    .slice(0, fewRuns)
    .map(({ job, run_id: id, started_at: start, unreachable }) =>
      h(
        'div',
        {},
        h('a', { href: runAddress(job, id) }, isolated(job)),
        h('span', { class: 'dim' }, ` since ${when(start, store.now())}${unreachable ? ', state unknown' : ''}`),
      ),
    );
  const jobs = [owned > 0 && count(owned, 'shared job'), own > 0 && `${count(own, 'job')} of its own`].filter(Boolean);
  const nothing = () => h('span', { class: 'dim' }, state === 'not responding' ? 'unknown' : 'nothing');
  return h(
    'tr',
    { 'data-host': host },
    h('td', {}, jobsLink(host), state && h('span', { class: 'chip is-warning' }, state)),
    h(
      'td',
      {},
      ...running,
      runs.length === 0 && nothing(),
      runs.length > fewRuns && h('div', { class: 'dim' }, `and ${runs.length - fewRuns} more`),
    ),
    inCluster && h('td', {}, jobs.join(', ') || h('span', { class: 'dim' }, 'no jobs')),
  );
}
