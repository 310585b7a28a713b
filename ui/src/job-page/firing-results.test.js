import assert from 'node:assert/strict';
import { test } from 'node:test';

import { resultText } from './firing-results.js';

const runs = [
  { run_id: 'first', outcome: 'failure', attempt: 1, cause: 'exited with code 1' },
  { run_id: 'second', outcome: 'failure', attempt: 2, cause: 'timed out' },
];

const cases = [
  ['the newest attempt', { result: 'failure', runs }, ['Failed, attempt 2', 'timed out', 'second']],
  [
    'a run on a node that does not answer',
    { result: 'running', runs, running: [{ run_id: 'third', attempt: 3, unreachable: true }] },
    ['Unknown, attempt 3', 'the run started, but its node is not responding', 'third'],
  ],
  ['a miss after a run', { result: 'missed', reason: 'no quorum', runs }, ['Missed', 'no quorum', undefined]],
  ['no record', { result: 'no-record' }, ['No record yet', 'the result has not reached this node', undefined]],
];

for (const [title, firing, want] of cases) {
  test(title, () => {
    const { name, reason, run } = resultText(firing);
    assert.deepEqual([name, reason, run], want);
  });
}
