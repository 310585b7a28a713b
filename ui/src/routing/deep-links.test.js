import assert from 'node:assert/strict';
import { test } from 'node:test';

import { linkedHash, linkQuery } from './deep-links.js';
import { jobAddress, segments } from './fragments.js';

for (const name of ['backup', 'a/b @c', '~~7E', 'a&b=c+d', '100% #1', 'größe']) {
  test(`the link to ${name} survives being decoded`, () => {
    const query = decodeURIComponent(linkQuery(jobAddress(name, 'run/1')));
    assert.deepEqual(segments(linkedHash(query)), ['job', name, 'run', '1']);
  });
}

test('a link keeps the filters of a list', () => {
  const hash = '#runs/all/job=a%26b&status=failure';
  assert.equal(linkedHash(linkQuery(hash)), hash);
});

test('other queries open no view', () => assert.equal(linkedHash('?q=open'), ''));
