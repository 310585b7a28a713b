// The Why tab: what the cluster would do if the job were due now, and what happened to its recent firings.

/** @import {FiringResult, FiringResults, Why} from '../api/types.js' */
import { runAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { h, isolated, labelledTable } from '../lib/dom.js';
import { dismissalItem } from './dismissals.js';
import { resultText } from './firing-results.js';
import * as format from '../lib/format.js';
import { condition, runsNowhere } from '../health/job-health.js';
import { JobTab } from './job-tab.js';
import { labelled } from '../health/status-icons.js';
import { store } from '../state/store.js';

/** @param {string|null} [at] */
const when = (at) => (at ? format.when(at, store.now(), true) : '–');

/** The verdicts of this node that say nothing about the others. */
const onlyHere = ['not-leader', 'not-owner', 'excluded', 'paused', 'disabled'];

/** What the cluster would do with a firing that was due now. @param {Why} why */
function verdict(why) {
  const { node, host, now, health } = why;
  if (!now) {
    return null;
  }
  const obstacle = condition(why, runsNowhere(why) ? 'stopped' : 'paused');
  if (obstacle) {
    return h(
      'p',
      { class: 'verdict would-skip' },
      h('strong', {}, 'If the job were due now, it would not run'),
      ': ',
      isolated(`${obstacle.kind}, ${obstacle.detail}.`),
    );
  }
  const runners = (now.action === 'run' || onlyHere.includes(now.code)) && health?.runs_on;
  const action = runners ? 'run' : now.action;
  return h(
    'p',
    { class: `verdict would-${action}` },
    h(
      'strong',
      {},
      `If the job were due now, it would ${action === 'run' ? 'run' : 'not run'} on `,
      isolated(runners ? format.listed(runners) : (host ?? node)),
    ),
    ': ',
    isolated(now.reason),
    '.',
  );
}

/** @param {[Why, FiringResults]} answers @param {string} name of the job */
function draw([why, { results }], name) {
  const { owed, dismissals } = why;
  const waiting = condition(why, 'approval') ? 'Waiting for approval' : 'Waiting to run';
  return [
    verdict(why),
    ...(why.health?.withheld ?? []).map(({ nodes, reason }) =>
      h('p', { class: 'remark' }, isolated(`The job does not run on ${format.listed(nodes)}: ${reason}.`)),
    ),
    owed
      ? h(
          'p',
          { class: 'remark' },
          `${waiting}: ${format.count(owed.count, 'firing')} since ${when(owed.first)}. `,
          isolated(owed.waits ?? ''),
        )
      : null,
    dismissals && h('h2', {}, 'Recent dismissals'),
    dismissals &&
      h(
        'ul',
        { class: 'paused', 'data-testid': 'dismissals' },
        ...dismissals.toReversed().map((one) => dismissalItem(one, store.now())),
      ),
    h('h2', {}, 'Recent firings'),
    results.length === 0
      ? h('p', { class: 'dim' }, 'There is no record of a recent firing.')
      : labelledTable(
          ['Firing', 'Result', 'Node', 'Reason'],
          results.toReversed().map((result) => row(name, result, why.placements)),
          { 'data-testid': 'why-table' },
        ),
  ];
}

/** @param {string} job @param {FiringResult} firing @param {Record<string, string>} placements */
function row(job, firing, placements = {}) {
  const { at, first, count, node = '', code } = firing;
  const { look, name, reason, run } = resultText(firing, store.entries.get(job)?.job);
  const reasons = [reason, placements[run ?? '']].filter(Boolean).join('; ');
  return h(
    'tr',
    {},
    h(
      'td',
      { class: 'tight', title: format.utc(at) },
      run ? h('a', { href: runAddress(job, run) }, when(at)) : when(at),
      count > 1 &&
        h('div', { class: 'faint loose' }, `and ${format.count(count - 1, 'earlier firing')} since ${when(first)}`),
    ),
    h('td', {}, labelled(look, name)),
    h('td', { class: 'tight' }, isolated(node)),
    h('td', {}, isolated(reasons), code && h('span', { class: 'faint' }, ` (${code})`)),
  );
}

/** @extends {JobTab<[Why, FiringResults]>} */
class JobWhy extends JobTab {
  constructor() {
    super((job) => Promise.all([api.why(job), api.firingResults(job)]), draw);
  }
}

customElements.define('job-why', JobWhy);
