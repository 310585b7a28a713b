import assert from 'node:assert/strict';
import { test } from 'node:test';

import { judged } from './conditions.test-helper.js';

process.env.TZ = 'UTC';
const { withSameError, failing, healthOf, unusual, usual } = await import('./job-health.js');

const at = (second) => new Date(Date.UTC(2026, 0, 1, 6, 0, second)).toISOString();

const run = (outcome, second, more) => ({
  outcome,
  exit_code: outcome === 'failure' ? 3 : 0,
  started_at: at(second - 1),
  finished_at: at(second),
  duration: 1,
  fail_reason: outcome === 'failure' ? 'exit' : null,
  run_id: `r${second}`,
  ...more,
});
const job = (name, last, more) => judged({ name, enabled: true, running: false, last_run: last, history: [], ...more });

test('health', () => {
  const pause = { since: at(0), until: at(9), note: null, by: null };
  const history = [1, 2, 3].map(() => ({ outcome: 'success', duration: 20 }));
  const on = (second) => [{ run_id: 'x', node: 'n', started_at: at(second) }];
  for (const [j, want] of [
    [job('a', null), 'pending'],
    [job('a', run('success', 5)), 'ok'],
    [job('a', run('failure', 5)), 'failed'],
    [job('a', run('cancelled', 5)), 'cancelled'],
    [job('a', run('lost', 5)), 'lost'],
    [job('a', run('failure', 5), { running: true }), 'failed'],
    [job('a', run('failure', 5), { enabled: false }), 'disabled'],
    [job('a', run('success', 5), { paused: pause }), 'paused'],
    [job('a', run('failure', 5), { paused: pause }), 'failed'],
    [job('a', run('success', 5), { failing_on: ['b'] }), 'failed'],
    [job('a', run('success', 5), { missed: {} }), 'missed'],
    [job('a', run('success', 5), { owed: {} }), 'waiting'],
    [job('a', run('success', 5), { owed: {}, paused: pause }), 'paused'],
    [job('a', null, { running: true, history, running_on: on(30) }), 'running'],
    [job('a', null, { running: true, history, running_on: on(10) }), 'running'],
  ]) {
    assert.equal(healthOf(j), want, JSON.stringify(j));
  }
  assert.ok(failing(job('a', run('failure', 5), { running: true })));
  assert.ok(!failing(job('a', run('failure', 5), { enabled: false })));
});

test('unusual durations are relative to the median of successful runs', () => {
  const took = (...list) => list.map((duration) => ({ outcome: 'success', duration }));
  assert.equal(usual(took(9, 1, 5)), 5);
  assert.equal(usual([...took(9, 1), { outcome: 'failure', duration: 5 }]), null);
  assert.equal(unusual(58, 20), 2.9);
  assert.equal(unusual(5, 20), 0.25);
  assert.equal(unusual(1, 0.1), null); // ten times as long, but a second
  assert.equal(unusual(30, 20), null);
  assert.equal(unusual(null, 20), null);
});

test('jobs are alike if they ended with the same line', () => {
  const failed = (name, last_error) => job(name, run('failure', 5), { last_error });
  assert.deepEqual(
    withSameError([failed('a', 'disk full'), failed('b', 'no route'), failed('c', 'disk full')]).map((j) => j.name),
    ['a', 'c'],
  );
  assert.deepEqual(withSameError([failed('a', undefined), failed('b', undefined), failed('c', 'no route')]), []);
});
