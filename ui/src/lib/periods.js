// Periods of the reader's days, as the parameters of a query for records.

/** @typedef {{from: string, to: string}} Period */

export const day = 24 * 3_600_000;

// A night lasts from the end of one working day to the start of the next.
const eveningHour = 18;
const morningHour = 9;

/**
 * @param {number} from
 * @param {number} to
 * @returns {Period}
 */
export function period(from, to) {
  return { from: new Date(from).toISOString(), to: new Date(to).toISOString() };
}

/** The night that began yesterday. @param {number} now */
export function lastNight(now) {
  const evening = new Date(now);
  evening.setDate(evening.getDate() - 1);
  evening.setHours(eveningHour, 0, 0, 0);
  const morning = new Date(now).setHours(morningHour, 0, 0, 0);
  return period(evening.getTime(), morning);
}

/**
 * The last days, including all of today.
 * @param {number} days
 * @param {number} now
 */
export function lastDays(days, now) {
  const midnight = new Date(now).setHours(24, 0, 0, 0);
  return period(midnight - days * day, midnight);
}
