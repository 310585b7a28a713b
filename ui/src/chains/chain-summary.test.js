import assert from 'node:assert/strict';
import { test } from 'node:test';

import { healthOf } from '../health/job-health.js';
import { chainSentence, stepLooks, summarise } from './chain-summary.js';

const [monday, tuesday] = ['2026-01-05T06:00:00Z', '2026-01-06T06:00:00Z'];
const done = (firing) => ({ last_run: { outcome: 'success', firing, finished_at: firing, duration: 1 } });
const having = (condition) => ({ health: { conditions: [condition] } });

/** The summary of a line of steps a, b and so on, next to a job that is not a step. */
function line(...states) {
  const jobs = states.map((state, i) => ({ name: 'abcd'[i], after: i > 0 ? ['abcd'[i - 1]] : undefined, ...state }));
  const entries = [{ name: 'single' }, ...jobs].map((job) => ({ enabled: true, history: [], ...job }));
  return summarise(entries.map((job) => ({ job, health: healthOf(job) })))[0];
}

for (const [what, states, want] of [
  ['a failure while the next round runs', [{ running: true }, having({ kind: 'failing' })], 'b'],
  ['the cause of a blocked step', [having({ kind: 'missed' }), having({ kind: 'blocked' })], 'a'],
  ['an approval after a silenced failure', [having({ kind: 'failing', silenced: true }), { awaiting: [monday] }], 'b'],
  ['a disabled first job', [{ enabled: false }, done(monday)], 'a'],
  ['a new first job before a disabled step', [{}, { enabled: false }], 'a'],
  ['a success before a step that never ran', [done(monday), {}], 'a'],
]) {
  test(`a chain shows ${what}`, () => assert.equal(line(...states).lead.job.name, want));
}

test('a step that the newest round has not reached does not look finished', () => {
  const running = { running: true, running_on: [{ firing: tuesday }] };
  assert.deepEqual(stepLooks(line(done(tuesday), running, done(monday))), ['ok', 'running', 'pending']);
});

test('the sentence names the step that holds up the chain', () => {
  assert.match(chainSentence(line(done(monday), { awaiting: [monday] }), 0), /^b: Needs approval/);
});
