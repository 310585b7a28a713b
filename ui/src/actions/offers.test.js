import assert from 'node:assert/strict';
import { test } from 'node:test';

import { offersFor, offersOfStep } from './offers.js';

const firing = '2026-01-05T06:00:00Z';
const older = '2026-01-04T06:00:00Z';
const advised = (action, remedy, kind = 'failing') => ({
  health: { conditions: [{ kind, remedy: { action, ...remedy }, node: 'b' }] },
});

for (const [what, job, want] of [
  ['a healthy job', {}, { label: 'Run now', node: undefined }],
  ['a waiting approval', { awaiting: [firing] }, { label: 'Approve', firing, again: false }],
  ['a rejected approval', advised('chain approve', { at: firing }), { kind: 'decide', again: true }],
  ['a failed firing', advised('run', { at: firing, again: true }), { kind: 'rerun', label: 'Run again' }],
  ['a missed firing', advised('run', { at: firing }, 'missed'), { kind: 'rerun', label: 'Catch up' }],
  ['a failed step', advised('chain retry', { at: firing }), { kind: 'retry', firing, from: ['load'] }],
  ['a step repaired outside of its round', advised('chain retry', { at: firing, steps: ['mail'] }), { from: ['mail'] }],
  ['the advice to repair', advised('repair', { from: firing }), { kind: 'repair' }],
  ['several missed firings', advised('repair', { from: older, to: firing }, 'missed'), { kind: 'repair' }],
  ['an overdue chain', advised('chain run', {}, 'overdue'), { kind: 'round' }],
  ['a failure on one host', advised('run', { node: 'b' }), { kind: 'run', node: 'b' }],
  ['a run on a dead host', advised('cancel', { lost: true }), { kind: 'give-up' }],
  ['a run that hangs', { running_on: [{ node: 'b' }], ...advised('cancel', {}, 'overdue') }, { kind: 'stop' }],
  ['a remedy that only shows information', advised('why'), { kind: 'run' }],
]) {
  test(`the main action for ${what}`, () => {
    const advice = offersFor({ name: 'load', ...job }).main;
    assert.deepEqual(advice, { ...advice, ...want });
  });
}

test('a repair of a step falls back to a retry in its round', () => {
  const plain = (job) => offersFor({ name: 'load', ...job }, undefined, true).main.otherwise.kind;
  assert.equal(plain(advised('repair', { from: firing })), 'retry');
  assert.equal(plain({ after: ['extract'], ...advised('repair', { from: firing }, 'missed') }), 'retry');
  assert.equal(plain(advised('repair', { from: firing }, 'missed')), 'rerun');
});

test('only failures and missed firings can be dismissed', () => {
  assert.deepEqual(offersFor({ name: 'load', ...advised('run') }).dismiss.selection.jobs, ['load']);
  assert.equal(offersFor({ name: 'load', ...advised('run', undefined, 'overdue') }).dismiss, undefined);
});

const opened = (outcome) => ({ run_id: 'old', firing: older, outcome });

for (const [what, job, run, isStep, want] of [
  ['a success', {}, opened('success'), false, { kind: 'rerun', again: true }],
  [
    'a repaired failure',
    advised('run', { at: firing }),
    { ...opened('failure'), standing: 'done' },
    false,
    { kind: 'rerun' },
  ],
  ['a repaired step', {}, { ...opened('failure'), standing: 'done' }, true, { kind: 'retry', label: 'Repeat' }],
  ['a rejection', { command: '', awaiting: [firing] }, opened('failure'), true, { kind: 'decide', again: true }],
  ['a round that waits again', { command: '', awaiting: [older, firing] }, opened('failure'), true, { again: false }],
]) {
  test(`the page of an older run acts on its own firing: ${what}`, () => {
    const { main } = offersFor({ name: 'load', ...job }, run, isStep);
    assert.deepEqual(main, { ...main, ...want, firing: older });
  });
}

for (const [what, run] of [
  ['a failure', opened('failure')],
  ['a failure that is being repaired', { ...opened('failure'), standing: 'pending' }],
  ['a successful trial', { ...opened('success'), standing: 'undone' }],
]) {
  test(`the page of ${what} repairs and dismisses only its own firing and host`, () => {
    const { main, dismiss } = offersFor(
      { name: 'load', ...advised('repair', { from: firing }) },
      { ...run, node: 'c' },
    );
    const selection = { jobs: ['load'], node: 'c', from: older, to: older };
    assert.deepEqual([main.kind, main.selection, dismiss.selection], ['repair', selection, selection]);
  });
}

test('a run on a dead host can be given up although it blocks nothing', () => {
  const job = { name: 'load', health: { conditions: [{ kind: 'failing', code: 'interrupted' }] } };
  assert.equal(offersFor(job).giveUp.kind, 'give-up');
});

test('the page of an approved round offers no decision on a different round', () => {
  const { main, reject } = offersFor({ name: 'review', command: '', awaiting: [firing] }, opened('success'), true);
  assert.deepEqual([main.kind, reject], ['run', undefined]);
});

test('Stop applies only to the run that is shown', () => {
  const job = { name: 'load', running: true, running_on: [{ run_id: 'a' }, { run_id: 'b' }] };
  assert.equal(offersFor(job, { run_id: 'a' }).stop.run.run_id, 'a');
  assert.equal(offersFor(job).stop.run.run_id, 'b');
  assert.equal(offersFor(job, opened('success')).stop, undefined);
});

test('a rejected step can be approved in its round', () => {
  for (const step of [{ state: 'failed' }, { state: 'skipped', run: { outcome: 'cancelled' } }]) {
    const [offer] = offersOfStep({ name: 'review', approval: true, ...step }, older);
    assert.deepEqual([offer.label, offer.firing, offer.again], ['Approve anyway', older, true]);
  }
});

test('a failed cleanup is dismissed, also on the page of its run', () => {
  const problem = {
    kind: 'failing',
    code: 'cleanup',
    run_id: 'r',
    remedy: { action: 'dismiss', from: firing, to: firing },
  };
  const job = { name: 'load', health: { conditions: [problem] } };
  for (const selected of [undefined, { run_id: 'r', firing, outcome: 'success' }]) {
    const { kind, isCleanup, selection } = offersFor(job, selected).main;
    assert.deepEqual([kind, isCleanup, selection.from, selection.to], ['dismiss', true, firing, firing]);
  }
});

test('a job that was skipped for too long can be dismissed', () => {
  const job = {
    name: 'load',
    health: { conditions: [{ kind: 'overdue', code: 'skipped', remedy: { action: 'run' } }] },
  };
  const { main, dismiss } = offersFor(job);
  assert.deepEqual([main.kind, dismiss.kind], ['run', 'dismiss']);
});
