// Translates the URL fragments of earlier versions, so that bookmarks keep working.

import { runsAddress, segments } from './fragments.js';
import { lastNight } from '../lib/periods.js';

/**
 * The fragment of the page that replaces an old one. Any other fragment is returned unchanged.
 * @param {string} hash
 * @param {number} now
 */
export function currentAddress(hash, now) {
  const [view, part, span] = segments(hash);
  if (view === 'cluster') {
    return '#nodes';
  }
  if (view !== 'timeline') {
    return hash;
  }
  if (part === 'next' || part === 'week') {
    return '#upcoming';
  }
  if (span === 'night') {
    return runsAddress('timeline', lastNight(now));
  }
  return runsAddress('timeline', ['10m', '1h', '6h'].includes(span) ? { from: span } : {});
}
