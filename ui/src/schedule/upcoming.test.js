import assert from 'node:assert/strict';
import { test } from 'node:test';

import { dayEntries, isSkipped, pausedPeriods } from './upcoming.js';

const at = (hour) => `2026-01-05T${String(hour).padStart(2, '0')}:00:00Z`;

test('frequent jobs are combined, so that the evening is listed', () => {
  const hourly = Array.from({ length: 23 }, (_, hour) => ['a', 'b', 'c'].map((job) => ({ job, at: at(hour) }))).flat();
  const firings = [...hourly, { job: 'evening', at: at(23) }].map((firing) => ({ ...firing, skipped: false }));
  assert.deepEqual(
    dayEntries(firings).map(({ job, count }) => `${job} ${count}`),
    ['a 23', 'b 23', 'c 23', 'evening 1'],
  );
});

test('pauses and planned pauses skip firings, and silences do not', () => {
  const job = { name: 'db-dump', paused: { everywhere: true, since: at(0), until: at(2) } };
  const planned = [
    { kind: 'pause', match: 'db-*', from: at(4), until: at(5) },
    { kind: 'pause', job: 'other', from: at(2), until: at(9) },
    { kind: 'silence', match: '*', from: at(2), until: at(9) },
  ];
  const periods = pausedPeriods(job, planned);
  const firings = [1, 2, 3, 4, 5].map((hour) => ({
    job: job.name,
    at: at(hour),
    skipped: isSkipped(periods, Date.parse(at(hour))),
  }));
  assert.deepEqual(
    dayEntries(firings).map(({ first, count, skipped }) => [first, count, skipped]),
    [
      [at(1), 1, true],
      [at(2), 2, false],
      [at(4), 1, true],
      [at(5), 1, false],
    ],
  );
});
