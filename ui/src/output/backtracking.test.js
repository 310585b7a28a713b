import assert from 'node:assert/strict';
import { test } from 'node:test';

import { mayBacktrack } from './backtracking.js';

for (const [expression, want] of [
  ['(red|blue)+', false],
  ['(a|A)+$', true],
  ['(a|ab|b)*c', true],
  ['(a+)+$', true],
  ['((red|blue)+)+', true],
]) {
  test(`whether ${expression} can backtrack`, () => assert.equal(mayBacktrack(expression), want));
}
