import assert from 'node:assert/strict';
import { test } from 'node:test';

import { nextAttempt, pausesOf } from './job-health.js';

test('a dropped retry is not announced', () => {
  const failure = { firing: 'one', retry_at: 'later' };
  assert.equal(nextAttempt({ retry: { firing: 'one' } }, [failure], false), 'later');
  assert.equal(nextAttempt({}, [failure], false), undefined);
  assert.equal(nextAttempt({}, [failure, { firing: 'one', outcome: 'cancelled' }], true), undefined);
});

test('each pause of a job is listed once', () => {
  const [own, pattern] = [{ since: 'a' }, { match: 'db-*', everywhere: true }];
  assert.deepEqual(pausesOf({ paused: own, other_pauses: [pattern] }), [own, pattern]);
  const onNode = { ...own, node: 'b' };
  assert.deepEqual(pausesOf({ paused: own, other_pauses: [pattern], paused_on: [onNode] }), [pattern, onNode]);
});
