import assert from 'node:assert/strict';
import { test } from 'node:test';

import { store } from '../state/store.js';
import { widened } from './filters.js';

test('a part of a name finds its entries', () => {
  store.entries.set('backup', { job: { name: 'backup', former_names: ['dump'] } });
  const widen = (query) => String(widened(new URLSearchParams(query)));
  assert.equal(widen('job=back&who=ops&action=pause'), 'job=*back*&who=*ops*&action=pause');
  assert.equal(widen('job=backup&who=o*'), 'job=backup&who=o*');
  assert.equal(widen('job=dump'), 'job=dump');
});
