import assert from 'node:assert/strict';
import { test } from 'node:test';

import { sorted } from './job-order.js';

const ran = (day, duration) => ({ finished_at: `2026-10-${day}T00:00:00Z`, duration });
const entries = [
  { order: 0, nextAt: null, job: { name: 'new', history: [], last_run: null } },
  { order: 1, nextAt: 5, job: { name: 'web10', history: [], last_run: ran(11, 60) } },
  { order: 2, nextAt: 9, job: { name: 'web2', history: [], last_run: ran(12, 0) } },
];
const orders = {
  '': 'new web10 web2',
  name: 'new web2 web10',
  next: 'web10 web2 new',
  last: 'web2 web10 new',
  slow: 'web10 web2 new',
};
for (const [order, want] of Object.entries(orders)) {
  test(`order "${order}"`, () =>
    assert.equal(
      sorted(entries, order)
        .map(({ job }) => job.name)
        .join(' '),
      want,
    ));
}
