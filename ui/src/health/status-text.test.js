import assert from 'node:assert/strict';
import { test } from 'node:test';

import { judged } from './conditions.test-helper.js';

process.env.TZ = 'Europe/Berlin';
const { awaitedThing, detail, sentence } = await import('./status-text.js');
const { when } = await import('../lib/format.js');

// 08:41 in Berlin.
const now = Date.parse('2026-10-13T06:41:00Z');
const at = (time) => `2026-10-13T${time}:00Z`;
const run = (outcome, end, more) => ({
  outcome,
  exit_code: 3,
  started_at: at(end),
  finished_at: at(end),
  duration: 12,
  fail_reason: null,
  node: 'db2',
  ...more,
});
const job = (last, more) =>
  judged({
    name: 'a',
    enabled: true,
    running: false,
    last_run: last,
    history: last ? [{ outcome: last.outcome, duration: 12 }] : [],
    ...more,
  });
const failures = (n) => Array.from({ length: n }, () => ({ outcome: 'failure', duration: 1 }));

const cases = {
  'Failed 4 times since 02:15. Retrying in 4 min on db2.': job(
    run('failure', '04:45', { attempt: 4, firing: at('00:15'), retry_at: at('06:45') }),
  ),
  'Failed 4 times since 02:15. Retrying later: no quorum.': job(
    run('failure', '04:45', { attempt: 4, firing: at('00:15') }),
    { retry: { at: at('05:45'), waits: 'no quorum' } },
  ),
  'Failed 4 times since 02:15. Retrying after the pause.': job(
    run('failure', '04:45', { attempt: 4, firing: at('00:15'), retry_at: at('06:45') }),
    { paused: { until: at('08:00') } },
  ),
  'Failed 2 times since 02:15. Retrying now on db1.': job(
    run('failure', '04:45', { attempt: 2, firing: at('00:15') }),
    { running: true, running_on: [{ run_id: 'x', node: 'db1', started_at: at('06:40'), trigger: 'retry' }] },
  ),
  'Failed at 04:09.': job(run('failure', '02:09')),
  'Failed 3 times in a row, last at 04:09.': job(run('failure', '02:09'), {
    history: [{ outcome: 'success', duration: 1 }, ...failures(3)],
  }),
  'Failed 57 times in a row, last at 04:09.': job(run('failure', '02:09'), {
    history: failures(20),
    health: { conditions: [{ kind: 'failing', failures: 57 }] },
  }),
  'Failed at least 20 times in a row, last at 04:09.': job(run('failure', '02:09'), { history: failures(20) }),
  'Failed at 03:00.': job(run('success', '02:09', { attempt: 2 }), {
    failing_on: ['db2'],
    health: { conditions: [{ kind: 'failing', code: 'failure', run_id: 'x', at: at('01:00') }] },
  }),
  'Failed 2 times, last at 03:00.': job(run('success', '02:09'), {
    failing_on: ['db2'],
    health: { conditions: [{ kind: 'failing', code: 'failure', run_id: 'x', at: at('01:00'), failures: 2 }] },
  }),
  'Overdue: no recent run has succeeded.': job(run('success', '02:09'), { overdue: ['maxTimeSinceSuccess'] }),
  'Failed on db1, db2.': job(run('success', '02:09'), { failing_on: ['db1', 'db2'] }),
  'Failed on n1, n2 and 3 more nodes.': job(run('success', '02:09'), { failing_on: ['n1', 'n2', 'n3', 'n4', 'n5'] }),
  'Missed at 05:15.': job(null, { missed: { firing: at('03:15'), reason: 'no majority' } }),
  'Missed at 05:16.': job(null, { missed: { firing: null, at: at('03:16'), reason: 'no majority' } }),
  'Missed 1,200 times since 05:15.': job(null, {
    missed: { first: at('03:15'), firing: at('04:15'), count: 1200, reason: 'down' },
  }),
  '3 firings waiting to run since 05:15.': job(null, {
    owed: { count: 3, first: at('03:15'), last: at('04:15'), waits: 'no majority' },
  }),
  'Running since 08:40.': job(null, {
    running: true,
    running_on: [{ run_id: 'x', node: 'db1', started_at: at('06:40'), trigger: 'schedule' }],
  }),
  'Running for 1 min, usually 20 s.': job(null, {
    running: true,
    history: [1, 2, 3].map(() => ({ outcome: 'success', duration: 20 })),
    running_on: [{ run_id: 'x', node: 'db1', started_at: at('06:40'), trigger: 'schedule' }],
  }),
  'Paused until 10:00: new disks.': job(run('success', '02:09'), {
    paused: { until: at('08:00'), note: 'new disks.' },
  }),
  'Done at 04:09 in 12 s.': job(run('success', '02:09')),
  'Done at 04:09 in 12 s, usually 50 s.': job(run('success', '02:09'), {
    history: [1, 2, 3].map(() => ({ outcome: 'success', duration: 50 })),
  }),
  'Will not run.': job(null, { health: { conditions: [{ kind: 'stopped' }] } }),
  'Paused on a until 10:00.': job(null, {
    paused_on: [{ node: 'a', until: at('08:00') }],
    health: { conditions: [{ kind: 'paused' }] },
  }),
  'Has not run yet. Paused on c, still runs on a.': job(null, {
    paused_on: [{ node: 'c' }],
    health: { runs_on: ['a'], conditions: [{ kind: 'node-pause' }] },
  }),
  'Has not run yet.': job(null),
  'Disabled in the configuration.': job(run('failure', '02:09'), { enabled: false }),
};
for (const [want, j] of Object.entries(cases)) {
  test(want, () => assert.equal(sentence(j, now), want));
}

test('the detail gives the reason', () => {
  assert.equal(detail(job(run('failure', '02:09'), { last_error: 'disk full' })), 'disk full');
  assert.equal(
    detail(job(run('failure', '02:09', { fail_reason: 'retcode=3', cause: 'exited with code 3' }))),
    'exited with code 3',
  );
  for (const more of [
    { exit_code: -100 },
    { exit_code: -9 },
    { exit_code: 0 },
    { exit_code: 137, out_of_memory: true },
  ]) {
    assert.equal(
      detail(job(run('failure', '02:09', { ...more, cause: 'the cause' }), { last_error: 'copying part 7' })),
      'the cause',
    );
  }
  assert.equal(detail(job(run('success', '02:09'), { failing_on: ['db1'], last_error: 'disk full' })), 'disk full');
  assert.equal(detail(cases['Missed at 05:15.']), 'no majority');
  assert.equal(detail(cases['Done at 04:09 in 12 s.']), '');
});

test("days are in the reader's zone, also across clock changes", () => {
  for (const [instant, want] of [
    ['2026-10-12T22:00:00Z', '00:00'],
    ['2026-10-12T21:59:59Z', '23:59 yesterday'],
    ['2026-10-14T21:59:00Z', '23:59 tomorrow'],
    ['2026-10-15T10:00:00Z', '12:00 on Thu'],
    ['2026-10-06T10:00:00Z', '12:00 on 6 Oct'],
    ['2099-01-01T00:00:00Z', '01:00 on 1 Jan 2099'],
  ]) {
    assert.equal(when(instant, now), want);
  }
  assert.equal(when('2026-10-25T00:30:00Z', Date.parse('2026-10-24T21:59:00Z')), '02:30 tomorrow');
  assert.equal(when('2026-10-13T06:41:07Z', now, true), '08:41:07');
});

const withCondition = (condition) => ({ ...job(run('success', '02:09')), health: { conditions: [condition] } });

test('a blocked step is not described by its last success', () => {
  const step = withCondition({ kind: 'blocked', detail: 'dump fails' });
  assert.equal(sentence(step, now), 'Blocked by an earlier job.');
  assert.equal(detail(step), 'dump fails');
});

test('the deadline of lostAfter is in local time', () => {
  const backup = withCondition({ kind: 'failing', code: 'interrupted', run_id: 'r', until: '2026-10-13T06:43:15Z' });
  assert.equal(sentence(backup, now), 'Its run will be given up at 08:43:15.');
});

test('a rejection is not called a failure, and keeps its reason', () => {
  for (const outcome of ['failure', 'cancelled']) {
    const last = run(outcome, '04:45', {
      trigger: 'manual',
      exit_code: null,
      fail_reason: 'rejected by ops: too late',
    });
    const review = job(last, { command: '' });
    assert.deepEqual([sentence(review, now), detail(review)], ['Rejected at 06:45.', 'rejected by ops: too late']);
  }
});

test('waiting rounds are counted', () => {
  const review = job(null, { awaiting: [at('04:00'), at('05:00')] });
  assert.equal(sentence(review, now), 'Needs approval for 2 rounds, the oldest of 06:00.');
});

test('a polling job does not wait for its description or for the first line of its script', () => {
  const polling = { description: 'Imports orders', health: { conditions: [{ kind: 'waiting' }] } };
  assert.equal(awaitedThing({ ...polling, command: 'test -e orders' }), 'Waits until this succeeds: test -e orders');
  assert.equal(awaitedThing({ ...polling, command: 'set -u\ntest -e orders\n' }), 'Waits until its script succeeds.');
});

for (const [found, want] of [
  [{ kind: 'failing', code: 'cleanup', run_id: 'r', node: 'db2' }, 'The cleanup has failed on db2.'],
  [{ kind: 'overdue', code: 'skipped' }, 'Overdue: its condition keeps skipping it.'],
  [{ kind: 'skipped' }, 'Its condition keeps skipping it.'],
]) {
  test(`after a success: ${want}`, () => {
    const succeeded = job(run('success', '06:00', { run_id: 'r' }), { health: { conditions: [found] } });
    assert.equal(sentence(succeeded, now), want);
  });
}
