import assert from 'node:assert/strict';
import { test } from 'node:test';

process.env.TZ = 'UTC';
const { currentAddress } = await import('./legacy-fragments.js');

const cases = {
  '#timeline': '#runs/timeline',
  '#timeline/runs': '#runs/timeline',
  '#timeline/outcomes': '#runs/timeline',
  '#timeline/runs/24h': '#runs/timeline',
  '#timeline/runs/6h': '#runs/timeline/from=6h',
  '#timeline/runs/night': '#runs/timeline/from=2026-03-01T18%3A00%3A00.000Z&to=2026-03-02T09%3A00%3A00.000Z',
  '#timeline/next': '#upcoming',
  '#timeline/week': '#upcoming',
  '#cluster': '#nodes',
  '#job/timeline': '#job/timeline',
};

for (const [old, want] of Object.entries(cases)) {
  test(old, () => assert.equal(currentAddress(old, Date.parse('2026-03-02T12:00:00Z')), want));
}
