// The "Why" tab: the decision that a firing would get now, and those of recent firings.

/** @import {Decision, Missed, Why} from './types.js' */
import * as api from './api.js';
import { h, isolated, tableHead } from './dom.js';
import * as format from './format.js';
import { JobPart } from './job-part.js';
import { condition, runsNowhere } from './health.js';
import { store } from './store.js';

/** @type {Record<string, string>} */
const kinds = {
  run: 'is-ok',
  missed: 'is-failed',
  abandoned: 'is-failed',
  denied: 'is-warning',
  pending: 'is-warning',
  deferred: 'is-warning',
};

/** @param {string|null} [at] */
const when = (at) => (at ? format.when(at, store.now(), true) : '–');

/** The verdicts of this node that say nothing about the others. */
const onlyHere = ['not-leader', 'not-owner', 'excluded', 'paused'];

/** What the cluster would do with a firing that was due now. @param {Why} why */
function verdict(why) {
  const { node, now, health } = why;
  if (!now) {
    return null;
  }
  const obstacle = condition(why, runsNowhere(why) ? 'stopped' : 'paused');
  if (obstacle) {
    return h(
      'p',
      { class: 'verdict would-skip' },
      h('strong', {}, 'A firing now would not run'),
      ': ',
      isolated(`${obstacle.kind}, ${obstacle.detail}.`),
    );
  }
  const elsewhere = onlyHere.includes(now.code) && health?.runs_on;
  const action = elsewhere ? 'run' : now.action;
  return h(
    'p',
    { class: `verdict would-${action}` },
    h(
      'strong',
      {},
      `A firing now would ${action === 'run' ? 'run' : 'not run'} on `,
      isolated(elsewhere ? format.listed(elsewhere) : node),
    ),
    ': ',
    isolated(now.reason),
    '.',
  );
}

/** @param {Why} why */
function draw(why) {
  const { node, owed, decisions, missed } = why;
  const waiting = condition(why, 'approval') ? 'To approve' : 'Yet to run';
  return [
    verdict(why),
    ...(why.health?.withheld ?? []).map(({ nodes, reason }) =>
      h('p', { class: 'remark' }, isolated(`Not on ${format.listed(nodes)}: ${reason}.`)),
    ),
    owed
      ? h(
          'p',
          { class: 'remark' },
          `${waiting}: ${format.count(owed.count, 'firing')} since ${when(owed.first)}. `,
          isolated(owed.waits ?? ''),
        )
      : null,
    h('h2', {}, 'Recent firings'),
    decisions.length === 0
      ? h('p', { class: 'dim' }, 'No firing was due on this node since the agent started.')
      : h(
          'table',
          { class: 'list', 'data-testid': 'why-table' },
          tableHead(['Firing', 'Outcome', 'Why']),
          h('tbody', {}, ...[...decisions].reverse().map((d) => row(d, node))),
        ),
    missed.length > 0 ? missedTable(missed) : null,
  ];
}

/** @param {Decision} d @param {string} node the one that answers */
function row(d, node) {
  return h(
    'tr',
    {},
    h(
      'td',
      { class: 'tight', title: format.utc(d.firing) },
      when(d.firing ?? d.at),
      d.count > 1 ? h('div', { class: 'faint loose' }, `and ${d.count - 1} before, since ${when(d.first)}`) : null,
    ),
    h('td', { class: `tight ${kinds[d.outcome] ?? 'dim'}`, text: d.outcome }),
    h(
      'td',
      {},
      isolated(d.reason),
      h(
        'div',
        { class: 'faint' },
        h('span', { class: 'mono', text: d.code }),
        d.trigger === 'schedule' ? null : ` · ${d.trigger}`,
        d.owner ? ' · owner ' : null,
        d.owner ? isolated(d.owner) : null,
        d.node && d.node !== node ? h('span', {}, ' · decided by ', isolated(d.node)) : null,
      ),
    ),
  );
}

/** @param {Missed[]} missed oldest first */
function missedTable(missed) {
  return h(
    'section',
    {},
    h('h2', {}, 'Missed'),
    h(
      'table',
      { class: 'list' },
      tableHead(['Firing', 'Why it did not run']),
      h(
        'tbody',
        {},
        ...[...missed]
          .reverse()
          .map((m) =>
            h(
              'tr',
              {},
              h(
                'td',
                { class: 'tight', title: format.utc(m.firing) },
                when(m.firing),
                m.count
                  ? h(
                      'div',
                      { class: 'faint loose' },
                      `and ${(m.count - 1).toLocaleString('en')} before, since ${when(m.first)}`,
                    )
                  : null,
              ),
              h(
                'td',
                {},
                isolated(m.reason),
                h(
                  'div',
                  { class: 'faint' },
                  h('span', { class: 'mono', text: m.code }),
                  m.node ? ' · ' : null,
                  m.node ? isolated(m.node) : null,
                ),
              ),
            ),
          ),
      ),
    ),
  );
}

/** @extends {JobPart<Why>} */
class JobWhy extends JobPart {
  constructor() {
    super(api.why, draw);
  }
}

customElements.define('job-why', JobWhy);
