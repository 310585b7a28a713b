import assert from 'node:assert/strict';
import { test } from 'node:test';

import { briefly } from './brief.js';

for (const [schedule, want, zone = 'UTC'] of [
  ['15 2 * * *', 'Daily at 02:15'],
  ['15 2 * * *', 'Daily at 02:15 New York', 'America/New_York'],
  ['@weekly', 'Sundays at 00:00'],
  ['0 8 * * 7', 'Sundays at 08:00'],
  ['0 8 * * MON-FRI', 'Weekdays at 08:00'],
  ['0 7 1 * *', 'Monthly on day 1 at 07:00'],
  ['* * * * *', 'Every minute'],
  ['*/10 * * * *', 'Every 10 minutes'],
  ['*/7 * * * *', 'Every 7th minute, UTC'],
  ['*/15 6-20 * * 1-5', 'Every 15 minutes, 06:00 to 20:59, Weekdays'],
  ['0 */12 * * *', 'Every 12 hours'],
  ['*/5 * * * * * *', 'Every 5 seconds'],
  ['0 8 * * sat,sun', 'At 08:00 on Saturday and Sunday, UTC'],
  ['0 8 1 * mon', '0 8 1 * mon'],
  ['H 2 * * *', 'H 2 * * *'],
  ['@every 90s', 'Every 90s'],
  ['manual', 'On request'],
  ['after load', 'after load'],
]) {
  test(`${schedule} in ${zone}`, () => assert.equal(briefly(schedule, zone, 'UTC'), want));
}
