// The hosts of a job that runs on several, each with its newest run.

/** @import {HostState} from './host-states.js' */
/** @import {Job} from '../api/types.js' */
import { runAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { Resource, costly } from '../state/resource.js';
import { button, h, isolated, redraw, tableHead, warning } from '../lib/dom.js';
import { count, duration, when } from '../lib/format.js';
import { problemsOf } from '../health/job-health.js';
import { hostStates } from './host-states.js';
import { labelled } from '../health/status-icons.js';
import { isRemoved } from '../cluster/members.js';
import { store } from '../state/store.js';

const days = 30;
// More rows would push the output off the screen.
const fewHosts = 5;

const heads = ['Host', 'State', 'Last run', 'Duration', 'Median', `Failed in ${days} days`, 'Cause'];

/** @param {string} name */
async function ask(name) {
  const { totals } = await api.totals(new URLSearchParams({ name, by: 'node', from: `${days}d` }));
  // The conditions of a job name only the first host of each problem.
  const job = store.entries.get(name)?.job;
  const kinds = job ? problemsOf(job).map(({ kind }) => kind) : [];
  const problems = kinds.length > 0 ? await api.openProblems(kinds.join()) : [];
  return { totals, problems };
}

export class HostTable {
  element = h('div', { class: 'hosts', 'data-testid': 'host-table' });
  #expanded = false;
  #totals;
  #changed;

  /** @param {() => void} changed called when the table has to be drawn again */
  constructor(changed) {
    this.#totals = new Resource({ ask, changed, isShown: () => this.element.checkVisibility(), pace: costly });
    this.#changed = changed;
  }

  /** Loads the records of a job, or loads them again. @param {Job} [job] */
  update(job) {
    this.#totals.update(job && store.everywhere(job) ? job.name : '');
  }

  /**
   * @param {Job} job
   * @param {string} [current] the host whose run is shown
   */
  draw(job, current) {
    const [{ answer }, notice] = [this.#totals, this.#totals.notice('the hosts')];
    // The job is updated sooner than the table, which must not contradict it.
    const kinds = problemsOf(job).map(({ kind }) => kind);
    const problems = [
      ...(answer?.problems ?? []).filter(({ kind }) => kinds.some((one) => one === kind)),
      ...store.problems,
    ];
    const states = answer ? hostStates(job, answer.totals, problems, (host) => isRemoved(store.cluster, host)) : [];
    // Replacing an element while it is pressed would lose the click.
    if (this.element.matches(':active')) {
      return;
    }
    redraw(this.element, [states, current, notice, this.#expanded], () => [
      warning(notice),
      ...(states.length > 1 ? this.#content(job.name, states, current) : []),
    ]);
  }

  /**
   * @param {string} job
   * @param {HostState[]} states
   * @param {string} [current]
   */
  #content(job, states, current) {
    const shown = states.filter(({ host }, i) => this.#expanded || i < fewHosts || host === current);
    const rows = shown.map((state) => row(job, state, state.host === current));
    const label = this.#expanded ? 'Show fewer' : `Show all ${states.length}`;
    const toggle = button(label, () => this.#toggle(), { id: 'all-hosts', class: 'small' });
    return [
      h(
        'div',
        { class: 'toolbar' },
        h('h2', {}, count(states.length, 'host')),
        h('span', { class: 'dim' }, tally(states)),
        states.length > fewHosts && toggle,
      ),
      h('table', { class: 'list' }, tableHead(heads), h('tbody', {}, ...rows)),
    ];
  }

  #toggle() {
    this.#expanded = !this.#expanded;
    this.#changed();
  }
}

/** Counts the hosts in each state: "2 failing, 28 succeeded". @param {HostState[]} states */
function tally(states) {
  const labels = states.map(({ label }) => label.toLowerCase());
  const hostsWith = (/** @type {string} */ label) => labels.filter((other) => other === label).length;
  return [...new Set(labels)].map((label) => `${hostsWith(label)} ${label}`).join(', ');
}

/**
 * @param {string} job
 * @param {HostState} state
 * @param {boolean} current
 */
function row(job, { host, look, label, cause, run, total }, current) {
  const name = isolated(host);
  const cells = [
    run ? h('a', { href: runAddress(job, run.run_id), 'aria-current': current }, name) : name,
    labelled(look, label),
    run?.started_at ? when(run.started_at, store.now()) : '–',
    duration(run?.duration),
    duration(total?.median_duration),
    total ? `${total.failure} of ${total.runs.toLocaleString('en')}` : '–',
    isolated(cause),
  ];
  return h('tr', { 'data-host': host }, ...cells.map((cell) => h('td', {}, cell)));
}
