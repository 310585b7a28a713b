import assert from 'node:assert/strict';
import { test } from 'node:test';

import { forPage } from './agent-text.js';

const began = new Date(2026, 0, 5, 6, 30);
const inUTC = began.toISOString().replace('.000', '');

for (const [text, want] of [
  ['not repeated: it may have run (add -lost)', 'not repeated: it may have run'],
  ['the present schedule lacks the firing (see yacron2 run -at -again)', 'the present schedule lacks the firing'],
  ['no round waits. If the steps after it have not run, add -again', 'no round waits'],
  ['the value is invalid: to get a new value, add -from list to chain retry', 'the value is invalid'],
  ['this node cannot start it (ask the agent on web-1)', 'this node cannot start it (ask the agent on web-1)'],
  [`the run that began at ${inUTC}`, 'the run that began at 06:30:00'],
  [`the run that began at ${inUTC.replace('T', ' ')}`, 'the run that began at 06:30:00'],
]) {
  test(text, () => assert.equal(forPage(text, began.getTime()), want));
}
