// The words of the action log. Everything is pure.

import { when } from '../lib/format.js';

/** The actions that the filter offers: those on jobs, and then those on the configuration and the cluster. */
export const verbs = [
  ...['start', 'cancel', 'repair', 'dismiss', 'approve', 'reject', 'pause', 'resume', 'silence', 'unsilence'],
  ...['order', 'stop-order', 'withdraw', 'test-reports'],
  ...['reload', 'apply', 'snapshot', 'restore', 'drain', 'undrain', 'invite', 'revoke', 'join', 'leave', 'remove'],
  ...['replace', 'promote', 'demote', 'tag', 'recover'],
];

/** Shows the times in the details of an action in the reader's zone, except in the user's note. @param {string} detail @param {number} now */
export function withLocalTimes(detail, now) {
  const [head, ...note] = detail.split(': ');
  const local = head.replace(/(?<=(?:from|until|to|of) )\d{4}-\d\d-\d\dT[\d:]{8}Z/g, (instant) => when(instant, now));
  return [local, ...note].join(': ');
}
