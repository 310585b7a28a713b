// Optional desktop notifications of failures.

/** @import {AgentEvent} from '../api/types.js' */
import { cause } from '../health/status-text.js';
import { pref } from '../state/preferences.js';
import { store } from '../state/store.js';

export function startNotices() {
  /** @type {AgentEvent|undefined} */
  let newest;
  store.on('events', () => {
    // The stream begins with past events, in any number of chunks.
    const openedAt = store.now() - performance.now();
    const fresh = store.events
      .slice(newest ? store.events.lastIndexOf(newest) + 1 : 0)
      .filter((event) => Date.parse(event.at) > openedAt);
    newest = store.events.at(-1);
    // Without permission, the browser drops the notification.
    if (!pref('notify') || !('Notification' in window)) {
      return;
    }
    for (const event of fresh) {
      if (event.kind === 'run-finished' && event.run?.outcome === 'failure' && event.permanent) {
        const note = new Notification(`✗ ${event.job}`, { body: cause(event.run), tag: `yacron2 ${event.job}` });
        note.onclick = () => {
          window.focus();
          location.hash = `#job/${encodeURIComponent(event.job ?? '')}`;
        };
      }
    }
  });
}
