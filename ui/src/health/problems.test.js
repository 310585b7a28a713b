import assert from 'node:assert/strict';
import { test } from 'node:test';

import { featuredRun, healthOf, missingHost } from './job-health.js';
import { needsAttention } from './summary.js';
import { hostStates } from '../job-page/host-states.js';
import { detail, sentence } from './status-text.js';
import { troubledNodes } from './node-problems.js';

const at = '2026-10-13T06:41:00Z';
const now = Date.parse(at);
const run = (node, outcome) => ({ run_id: `on-${node}`, node, outcome, started_at: at, finished_at: at });
const job = (health, more) => ({
  name: 'a',
  enabled: true,
  history: [],
  last_run: run('web1', 'success'),
  health,
  ...more,
});

const cases = [
  ['Will not run.', 'failed', { kind: 'stopped', code: 'no-node' }],
  ['Will not run on web2.', 'failed', { kind: 'stopped', code: 'not-ready', node: 'web2' }, ['web1']],
  [
    'A run may still be in progress on web2.',
    'failed',
    { kind: 'failing', code: 'interrupted', node: 'web2', run_id: 'x' },
  ],
  ['A firing has no record.', 'overdue', { kind: 'overdue', code: 'unaccounted' }],
  ['Overdue.', 'overdue', { kind: 'overdue', code: 'no-success' }],
  ['Overdue on web2.', 'overdue', { kind: 'overdue', code: 'of-a-later-version', node: 'web2' }],
];
for (const [words, look, condition, runsOn] of cases) {
  test(words, () => {
    const health = { conditions: [{ ...condition, detail: 'the cause' }], runs_on: runsOn };
    for (const subject of [job(health), job(health, { last_run: null }), job(health, { enabled: false })]) {
      assert.equal(sentence(subject, now), words);
      assert.equal(healthOf(subject), look);
      assert.equal(detail(subject), 'the cause');
    }
  });
}

test('a job that only this machine cannot run is well', () => {
  assert.equal(healthOf(job({ runs_on: ['web1'] }, { enabled: false })), 'ok');
});

test('a failure without a condition is not red', () => {
  assert.equal(healthOf(job({}, { last_run: run('gone', 'failure') })), 'over');
});

test('an approval is overdue only beyond a limit', () => {
  const waits = { awaiting: [at], after: ['b'], owed: {} };
  assert.equal(healthOf(job({}, waits)), 'approval');
  assert.equal(healthOf(job({ conditions: [{ kind: 'overdue' }] }, waits)), 'overdue');
});

test('only a run on the failing host takes the place of the failure', () => {
  const health = { conditions: [{ kind: 'failing', node: 'web2', run_id: 'failed' }] };
  const runningOn = (node) => job(health, { failing_on: ['web2'], running_on: [run(node)] });
  assert.equal(featuredRun(runningOn('web1')), 'failed');
  assert.equal(featuredRun(runningOn('web2')), 'on-web2');
});

test('a job with a further problem is not folded under its missing host', () => {
  const down = { kind: 'stopped', code: 'host-down', node: 'web2' };
  assert.equal(missingHost(job({ conditions: [down] })), 'web2');
  assert.equal(missingHost(job({ conditions: [down, { kind: 'failing' }] })), undefined);
});

test('hosts with problems come first, and removed ones last', () => {
  const outcomes = {
    gone: 'failure',
    web10: 'success',
    web2: 'success',
    web3: 'success',
    web4: 'failure',
    web5: 'success',
  };
  const totals = Object.entries(outcomes).map(([name, outcome]) => ({ name, last_run: run(name, outcome) }));
  const problems = [
    { kind: 'missed', job: 'a', node: 'web3' },
    { kind: 'failing', job: 'a', node: 'web4', run_id: 'on-web4' },
    { kind: 'failing', job: 'other', node: 'web2' },
    { kind: 'trouble', code: 'member-missing', node: 'web5', jobs: ['a'] },
  ];
  const states = hostStates(job({ runs_on: ['new'] }), totals, problems, (host) => host === 'gone');
  assert.deepEqual(
    states.map(({ host, label }) => `${host} ${label}`),
    [
      'web4 Failing',
      'web5 Not responding',
      'web3 Missed',
      'new No recent run',
      'web2 Succeeded',
      'web10 Succeeded',
      'gone Removed',
    ],
  );
});

test('a lease has no peers, but its nodes have problems', () => {
  const nodes = troubledNodes({ enabled: true, node_name: 'here', peers: [] }, [
    { code: 'undelivered', node: 'here' },
    { code: 'undelivered', node: 'web1' },
    { code: 'disk', node: 'web1' },
    { code: 'member-missing', node: 'web2', jobs: ['a'] },
  ]);
  assert.deepEqual(
    nodes.map(({ name, text }) => `${name}: ${text}`),
    ['web2: The node is not responding. This blocks a.', 'web1: The node has a problem.'],
  );
});

test('a missing node blocks the jobs that wait for its runs, but not those that run elsewhere', () => {
  const jobs = [
    { name: 'rotate', clusterPolicy: 'EveryNode', health: { runs_on: ['b'] } },
    { name: 'backup', clusterPolicy: 'Leader', waits_for: ['a'] },
  ];
  const [{ text }] = troubledNodes(null, [{ code: 'member-missing', node: 'a', jobs: ['rotate'] }], () => jobs);
  assert.equal(text, 'The node is not responding. This blocks backup. Only the other nodes run rotate.');
});

test('a host whose jobs succeed elsewhere is only a warning, and hides no fault of that host', () => {
  const nodes = troubledNodes({ enabled: true, node_name: 'here', peers: [] }, [
    { code: 'fails-on-host', node: 'web1', jobs: ['a'] },
    { code: 'fails-on-host', node: 'web2', jobs: ['b'] },
    { code: 'disk', node: 'web2' },
  ]);
  assert.deepEqual(
    nodes.map(({ name, text, warning }) => [name, text, warning]),
    [
      ['web2', 'The node has a problem.', false],
      ['web1', 'The node has a problem.', true],
    ],
  );
});

test('a slow or waiting job needs attention only if the agent says so', () => {
  const history = [1, 2, 3].map(() => ({ outcome: 'success', duration: 1 }));
  const hanging = { running: true, history, running_on: [{ started_at: '2026-10-01T00:00:00Z' }] };
  const overdue = { conditions: [{ kind: 'overdue', code: 'no-success', detail: 'the cause' }] };
  for (const state of [hanging, { waiting: 'limit db' }, { owed: {} }, { awaiting: [at] }, { waits_for: ['b'] }]) {
    assert.equal(needsAttention({ job: job({}, state) }), false);
    assert.equal(needsAttention({ job: job(overdue, state) }), true);
    assert.equal(healthOf(job(overdue, state)), 'overdue');
    assert.equal(detail(job(overdue, state)), 'the cause');
  }
});

test('the status of a peer is not a problem by itself', () => {
  assert.deepEqual(troubledNodes({ enabled: true, peers: [{ node_name: 'b', status: 'syncing' }] }, []), []);
});
