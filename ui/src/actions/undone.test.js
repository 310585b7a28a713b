import assert from 'node:assert/strict';
import { test } from 'node:test';

import { qualify } from '../api/qualified-names.js';
import { amount, pinned, planQuery, repairCommand, selectionOf, workOn } from './undone.js';

const [older, firing] = ['2026-01-04T06:00:00Z', '2026-01-05T06:00:00Z'];

for (const [selection, query, command] of [
  [{ label: '' }, '', 'yacron2 repair'],
  [{ label: 'team=db' }, 'label=team%3Ddb', 'yacron2 repair -label team=db'],
  [{ jobs: ['a b', '$(c)'] }, 'job=a+b&job=%24%28c%29', "yacron2 repair 'a b' '$(c)'"],
  [{ jobs: ['-lost'], node: 'b' }, 'job=-lost&node=b', 'yacron2 repair -node b -- -lost'],
  [selectionOf({ name: qualify('trim', 'b'), host: 'b' }), 'job=trim&node=b', 'yacron2 repair trim -node b'],
]) {
  test(`the plan and the command select the same jobs: ${command}`, () => {
    assert.deepEqual([String(planQuery(selection)), repairCommand(selection)], [query, command]);
  });
}

test('work is described in words', () => {
  const manual = { state: 'manual', count: 1 };
  assert.equal(amount([manual]), '1 manual run');
  assert.equal(amount([{ count: 1000, more: true }, manual]), 'more than 1,000 firings and 1 manual run');
});

test('a repair never uses the work of a different host', () => {
  const work = [{ state: 'manual' }, { host: 'a' }, { host: 'b' }];
  assert.equal(workOn(work, 'b'), work[2]);
  assert.equal(workOn(work, 'c'), undefined);
});

test('the command for a plan names its jobs and its period', () => {
  const work = [
    { job: 'dump', first: firing, last: null },
    { job: 'load', first: older, last: firing },
  ];
  assert.equal(
    repairCommand(pinned({ label: 'team=db' }, work)),
    `yacron2 repair dump load -from ${older} -to ${firing}`,
  );
});
