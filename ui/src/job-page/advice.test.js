import assert from 'node:assert/strict';
import { test } from 'node:test';

import { adviceFor } from './advice.js';

const firing = '2026-01-05T06:00:00Z';
const advised = (command, rerun, kind = 'failing') => ({
  health: { conditions: [{ kind, command: `yacron2 ${command} load`, rerun, node: 'b' }] },
});

for (const [what, job, want] of [
  ['a healthy job', {}, { label: 'Run now', node: undefined }],
  ['a waiting approval', { awaiting: [firing] }, { label: 'Approve', firing, again: false }],
  ['a rejected approval', advised('chain approve', { firing }), { kind: 'decide', again: true }],
  ['a failed firing', advised('run', { firing, again: true }), { kind: 'rerun', label: 'Run again' }],
  ['a missed firing', advised('run', { firing }, 'missed'), { kind: 'rerun', label: 'Catch up' }],
  ['a failed step', advised('chain retry', { firing }), { kind: 'retry', firing, from: ['load'] }],
  ['a step repaired outside of its round', advised('chain retry', { firing, from: ['mail'] }), { from: ['mail'] }],
  ['an overdue chain', advised('chain run', undefined, 'overdue'), { kind: 'round' }],
  ['a failure on one host', { clusterPolicy: 'EveryNode', ...advised('run') }, { kind: 'run', node: 'b' }],
]) {
  test(`the main action for ${what}`, () => {
    const advice = adviceFor({ name: 'load', ...job });
    assert.deepEqual(advice, { ...advice, ...want });
  });
}
