import assert from 'node:assert/strict';
import { test } from 'node:test';

import { firingResults } from './firing-results.js';

const at = (minute) => `2026-03-01T12:0${minute}:00Z`;
const failure = (minute) => ({ firing: at(minute), outcome: 'failure', node: 'db1' });
const skips = (first, last, code, more) => ({
  first: at(first),
  firing: at(last),
  count: last - first + 1,
  outcome: 'skipped',
  code,
  ...more,
});
const leftToOwner = skips(1, 2, 'not-owner', { owner: 'db1' });

test('a retry says why it has moved', () => {
  const runs = [{ ...failure(1), run_id: 'second', attempt: 2, cause: 'timed out' }];
  const why = { node: 'a', runs, missed: [], decisions: [], placements: { second: 'moved from a' } };
  assert.equal(firingResults(why, false)[0].reason, 'timed out; moved from a');
});

const cases = [
  [
    'runs replace the skips of this node',
    { runs: [failure(1), failure(2)], decisions: [leftToOwner] },
    ['1 Failed db1', '1 Failed db1'],
  ],
  [
    'a record has not arrived',
    { runs: [failure(1)], decisions: [leftToOwner] },
    ['1 No record yet db1', '1 Failed db1'],
  ],
  [
    'the owner skipped the firings',
    { decisions: [leftToOwner, skips(1, 2, 'running', { node: 'db1' })] },
    ['2 Skipped db1'],
  ],
  [
    'the firings were missed',
    { missed: [{ firing: at(2), count: 2, node: 'b' }], decisions: [leftToOwner] },
    ['2 Missed b'],
  ],
  ['the job does not select this node', { decisions: [skips(1, 2, 'excluded')] }, []],
  [
    'another node ran a job that is paused here',
    { runs: [failure(1)], decisions: [skips(1, 1, 'paused')] },
    ['1 Failed db1'],
  ],
  [
    'each node has its own result',
    { runs: [failure(1)], decisions: [skips(1, 1, 'paused')] },
    ['1 Skipped a', '1 Failed db1'],
    true,
  ],
];

for (const [name, why, want, perNode = false] of cases) {
  test(name, () => {
    const results = firingResults({ node: 'a', runs: [], missed: [], ...why }, perNode);
    assert.deepEqual(
      results.map(({ count = 1, result, node }) => `${count} ${result} ${node}`),
      want,
    );
  });
}
