import assert from 'node:assert/strict';
import { test } from 'node:test';

import { allows, matches, selects, targetText } from './name-patterns.js';

test('labels narrow a pattern', () => {
  const target = { match: '*', labels: { team: 'data' } };
  assert.equal(targetText(target), '* with team=data');
  assert.equal(selects(target, 'dump', { team: 'data', site: 'a' }), true);
  assert.equal(selects(target, 'dump', { team: 'web' }), false);
  assert.equal(selects(target, 'dump'), false);
});

// As Match of internal/jobset.
for (const [pattern, yes, no] of [
  ['*', ['', 'a', 'a/b *'], []],
  ['backup', ['backup'], ['backup-db', 'Backup', '']],
  ['backup-*', ['backup-', 'backup-db'], ['backup', 'my-backup-db']],
  ['*-db', ['-db', 'backup-db'], ['db', 'backup-db2']],
  ['a*b*a', ['aba', 'abba', 'a b a b a'], ['ab', 'aa', 'abab']],
  ['aa*aa', ['aaaa', 'aabaa'], ['aa', 'aaa']],
  ['**', ['', 'x'], []],
]) {
  test(pattern, () => {
    yes.forEach((name) => assert.ok(matches(pattern, name), name));
    no.forEach((name) => assert.ok(!matches(pattern, name), name));
  });
}

for (const [nodes, want] of [
  ['db', true],
  ['web db1', true],
  ['web', false],
  ['!gpu', true],
  ['db !db1', false],
  ['web !gpu', false],
]) {
  test(`nodes ${nodes} on db1 with the tag db`, () => assert.equal(allows(nodes.split(' '), ['db1', 'db']), want));
}

test('combined tags', () => {
  assert.deepEqual(
    ['web+eu', 'web+us', '!web+eu'].map((term) => allows([term], ['a', 'web', 'eu'])),
    [true, false, false],
  );
});
