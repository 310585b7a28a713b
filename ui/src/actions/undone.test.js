import assert from 'node:assert/strict';
import { test } from 'node:test';

import { qualify } from '../api/qualified-names.js';
import { amount, planQuery, selectionOf, selectionOfRun } from './undone.js';

const firing = '2026-01-05T06:00:00Z';
const period = `from=${firing}&to=${firing}`;

for (const [what, selection, query] of [
  ['all jobs', { label: '' }, ''],
  ['a label', { label: 'team=db', lost: true, paused: false }, 'label=team=db&lost=true'],
  ['the job of a host', selectionOf({ name: qualify('trim', 'b'), host: 'b' }), 'job=trim&node=b'],
  [
    'a run on one of several hosts',
    selectionOfRun({ name: 'trim' }, { firing, node: 'c' }),
    `job=trim&node=c&${period}`,
  ],
  [
    'a run of the cluster',
    selectionOfRun({ name: 'dump', clusterPolicy: 'Leader' }, { firing, node: 'c' }),
    `job=dump&${period}`,
  ],
  ['a manual run', selectionOfRun({ name: 'trim' }, { started_at: '2026-01-05T06:00:00.250Z' }), `job=trim&${period}`],
]) {
  test(`the plan for ${what}`, () => assert.equal(decodeURIComponent(String(planQuery(selection))), query));
}

test('work is described in words', () => {
  const manual = { state: 'manual', count: 1 };
  assert.equal(amount([manual]), '1 manual run');
  assert.equal(amount([{ count: 1000, more: true }, manual]), 'more than 1,000 firings and 1 manual run');
});
