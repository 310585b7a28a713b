import assert from 'node:assert/strict';
import { test } from 'node:test';

import { embedded } from './text-direction.js';

const cases = {
  'Latin text is unchanged': ['new disks', 'new disks'],
  'an override is removed': ['new \u202edisks', 'new disks'],
  'Hebrew is isolated': ['שלום', '\u2068שלום\u2069'],
  'a right-to-left mark is isolated': ['\u200fa', '\u2068\u200fa\u2069'],
  'a text cannot end its isolation': ['\u2069\u2067\u200fa', '\u2068\u200fa\u2069'],
};
for (const [name, [text, want]] of Object.entries(cases)) {
  test(name, () => assert.equal(embedded(text), want));
}
