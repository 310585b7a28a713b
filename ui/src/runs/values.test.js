import assert from 'node:assert/strict';
import { test } from 'node:test';

import { embedded } from '../lib/text-direction.js';
import { stepValues } from './values.js';

for (const [value, want] of [
  [{ value: 'eu', origin: 'default' }, `N=${embedded('eu')} (default)`],
  [{ value: 'eu', origin: 'source-default' }, `N=${embedded('eu')} (default of export)`],
  [{ value: '', origin: 'pending' }, 'N (will come from export)'],
  [{ value: '', origin: 'set', secret: true }, 'N (secret, set by a user)'],
]) {
  test(`a value with the origin ${value.origin}`, () => {
    const step = { parameters: [{ name: 'N', from: 'export' }], values: [{ name: 'N', ...value }] };
    assert.deepEqual(stepValues(step), [want]);
  });
}
