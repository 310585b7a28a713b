import assert from 'node:assert/strict';
import { test } from 'node:test';

import { qualify } from '../api/qualified-names.js';
import { hostWork, ownerOf } from './host-work.js';

const cluster = { leader: 'a', owned_jobs: { a: 1 } };

for (const [what, job, want] of [
  ['a Leader job', { clusterPolicy: 'Leader' }, 'a'],
  ['a spread job', { clusterPolicy: 'PreferLeader', clusterOwner: 'b' }, 'b'],
  ['a job that no node matches', { clusterPolicy: 'Leader', clusterOwner: null }, ''],
  ['a job of every node', { clusterPolicy: 'EveryNode' }, ''],
]) {
  test(`the owner of ${what}`, () => assert.equal(ownerOf(job, cluster), want));
}

test('a busy host comes first, and a job of a group counts once', () => {
  const jobs = [
    { name: 'backup', enabled: true, clusterPolicy: 'Leader' },
    { name: qualify('trim', 'b'), host: 'b', running_on: [{ node: 'b' }] },
  ];
  const groups = new Map([['trim', { hosts: ['a', 'b'] }]]);
  assert.deepEqual(
    hostWork(['a', 'b'], jobs, groups, cluster).map(({ host, runs, owned, own }) => [host, runs.length, owned, own]),
    [
      ['b', 1, 0, 1],
      ['a', 0, 1, 1],
    ],
  );
});
