// User preferences, one key each in localStorage.

/**
 * @typedef {object} Prefs
 * @property {'system'|'light'|'dark'|'contrast'|'amber'} theme
 * @property {'comfortable'|'compact'} density
 * @property {number} scale percent
 * @property {number} interval seconds, 0: paused
 * @property {number} calm seconds without problems before the wallboard shows "All clear"
 * @property {boolean} reduceMotion
 * @property {boolean} notify
 * @property {boolean} wrap
 * @property {boolean} colours
 * @property {boolean} stamps
 * @property {string[][]} tried schedules of the sandbox, the newest first
 */

/** @type {Prefs} */
const defaults = {
  theme: 'system',
  density: 'comfortable',
  scale: 100,
  interval: 3,
  calm: 30,
  reduceMotion: false,
  notify: false,
  wrap: true,
  colours: true,
  stamps: true,
  tried: [],
};

const prefix = 'yacron2.';
/** @type {Set<(key: keyof Prefs) => void>} */
const listeners = new Set();
/** @type {Partial<Prefs>} */
const known = {};

/**
 * @template {keyof Prefs} K
 * @param {K} key
 * @returns {Prefs[K]}
 */
export function pref(key) {
  const cached = known[key];
  if (cached !== undefined) {
    return /** @type {Prefs[K]} */ (cached);
  }
  let value = defaults[key];
  try {
    const stored = JSON.parse(localStorage.getItem(prefix + key) ?? 'null');
    // Another version may have stored a different type.
    if (stored !== null && typeof stored === typeof value && Array.isArray(stored) === Array.isArray(value)) {
      value = stored;
    }
  } catch {
    // Invalid JSON, or storage is blocked: use the default.
  }
  known[key] = value;
  return value;
}

/**
 * @template {keyof Prefs} K
 * @param {K} key
 * @param {Prefs[K]} value
 */
export function setPref(key, value) {
  known[key] = value;
  try {
    localStorage.setItem(prefix + key, JSON.stringify(value));
  } catch {
    // Storage is full or blocked: the value lasts until the page is closed.
  }
  for (const listener of listeners) {
    listener(key);
  }
}

/** @param {(key: keyof Prefs) => void} listener called with the key that changed */
export function onPref(listener) {
  listeners.add(listener);
}
