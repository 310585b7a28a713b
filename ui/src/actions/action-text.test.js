import assert from 'node:assert/strict';
import { test } from 'node:test';

process.env.TZ = 'Europe/Berlin';
const { withLocalTimes } = await import('./action-text.js');

test("times are in the reader's zone, and notes stay as they are", () => {
  const detail = 'planned from 2026-01-05T06:00:00Z until 2026-01-06T06:00:00Z: until 2026-01-07T06:00:00Z';
  assert.equal(
    withLocalTimes(detail, Date.parse('2026-01-05T01:00:00Z')),
    'planned from 07:00 until 07:00 tomorrow: until 2026-01-07T06:00:00Z',
  );
});

test('a dismissal names its firings in local time', () => {
  const local = (detail) => withLocalTimes(detail, Date.parse('2026-01-05T12:00:00Z'));
  assert.equal(local('the firing of 2026-01-05T06:00:00Z: old'), 'the firing of 07:00: old');
  assert.equal(
    local('the firings from 2026-01-04T06:00:00Z to 2026-01-05T06:00:00Z: old'),
    'the firings from 07:00 yesterday to 07:00: old',
  );
});
