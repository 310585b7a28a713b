import assert from 'node:assert/strict';
import { test } from 'node:test';

globalThis.localStorage = { getItem: () => null };
globalThis.HTMLElement = class {};
globalThis.customElements = {
  define() {
    /* nothing is drawn */
  },
};
const { sentences } = await import('./node-differences.js');

test('differences are described in words', () => {
  assert.deepEqual(
    sentences({
      node: 'db2',
      missing: ['a'],
      extra: ['b'],
      changed: [
        { job: 'backup', keys: ['command'] },
        { job: 'report', keys: ['schedule', 'timezone', 'user'] },
      ],
    }),
    [
      'backup has a different command on db2.',
      'report has a different schedule, time zone and user on db2.',
      'a is missing on db2.',
      'b is only on db2.',
    ],
  );
});
