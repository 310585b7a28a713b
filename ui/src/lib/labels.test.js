import assert from 'node:assert/strict';
import { test } from 'node:test';

import { distinctLabels, hasLabel } from './labels.js';

test('each label is offered once, in order', () => {
  const jobs = [{ labels: { team: 'web' } }, {}, { labels: { team: 'data', site: 'a' } }, { labels: { team: 'web' } }];
  assert.deepEqual(distinctLabels(jobs), ['site=a', 'team=data', 'team=web']);
  assert.deepEqual(distinctLabels([{}]), []);
});

test('a label must match exactly', () => {
  const job = { labels: { team: 'data', query: 'a=b, c ' } };
  for (const label of ['team=data', 'query=a=b, c ']) {
    assert.equal(hasLabel(job, label), true, label);
  }
  for (const label of ['team', 'team=', 'team=dat', 'team=Data', 'team=*', 'site=data', 'query=a', 'constructor']) {
    assert.equal(hasLabel(job, label), false, label);
  }
});

test('a job without labels passes only the empty filter', () => {
  assert.equal(hasLabel({}, ''), true);
  assert.equal(hasLabel({}, 'team=data'), false);
});
