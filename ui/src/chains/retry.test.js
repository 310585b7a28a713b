import assert from 'node:assert/strict';
import { test } from 'node:test';

import { afterRetry } from './chains.js';

const steps = [
  { name: 'left', state: 'failed' },
  { name: 'right', state: 'failed' },
  { name: 'join', state: 'blocked', after: ['left', 'right'] },
  { name: 'mail', state: 'blocked', after: ['join'] },
  { name: 'clean', state: 'succeeded', after: ['join'], all_done: true },
];

test('a join stays blocked by a failed branch that is not retried', () => {
  assert.deepEqual(afterRetry(steps, ['left']), {
    following: ['clean'],
    blocked: ['join', 'mail'],
    obstacles: ['right'],
  });
});

test('a join runs after a retry of all failed branches', () => {
  assert.deepEqual(afterRetry(steps, ['left', 'right']).following, ['join', 'mail', 'clean']);
});
