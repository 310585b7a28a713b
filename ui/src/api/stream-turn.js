// A browser opens at most six connections to a host, for all of its tabs together, and each stream occupies one of them.
// So only the tab that was used last has the turn to keep its streams open. The other tabs read theirs at intervals.

// In milliseconds: how long a stream stays open without the turn, and how long it then stays closed.
const readTime = 300;
const visiblePause = 2000;
const hiddenPause = 10_000;

const changes = new EventTarget();
let hasTurn = false;

/** @param {boolean} isOurs */
function setTurn(isOurs) {
  hasTurn = isOurs;
  changes.dispatchEvent(new Event('change'));
}

/** Takes the turn whenever the user comes to this tab. */
export function startTakingTurns() {
  const tabs = new BroadcastChannel('yacron2.streams');
  const take = () => {
    if (!hasTurn && !document.hidden) {
      tabs.postMessage('taken');
      setTurn(true);
    }
  };
  tabs.addEventListener('message', () => setTurn(false));
  for (const type of ['visibilitychange', 'focus', 'pointerdown', 'keydown']) {
    addEventListener(type, take, { capture: true });
  }
  take();
}

/**
 * Ends an open stream soon after this tab is without the turn.
 * @param {AbortController} yielded is aborted to end the stream
 * @param {AbortSignal} closed says that the stream has ended
 */
export function yieldWithoutTurn(yielded, closed) {
  const check = () => hasTurn || setTimeout(() => hasTurn || yielded.abort(), readTime);
  changes.addEventListener('change', check, { signal: closed });
  check();
}

/** Waits until a stream that has yielded may be opened again. @returns {Promise<void>} */
export function nextReading() {
  return new Promise((resolve) => {
    const resume = () => {
      changes.removeEventListener('change', resumeWithTurn);
      resolve();
    };
    const resumeWithTurn = () => hasTurn && resume();
    changes.addEventListener('change', resumeWithTurn);
    setTimeout(resume, document.hidden ? hiddenPause : visiblePause);
  });
}
