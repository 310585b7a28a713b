// Appearance settings.

import { onPref, pref } from '../state/preferences.js';

/** @import {Prefs} from '../state/preferences.js' */

/** @type {[Prefs['theme'], string][]} */
export const themes = [
  ['system', 'System'],
  ['light', 'Light'],
  ['dark', 'Dark'],
  ['contrast', 'High contrast'],
  ['amber', 'Amber'],
];

const contrast = matchMedia('(prefers-contrast: more)');

function apply() {
  const root = document.documentElement;
  root.dataset['theme'] = pref('theme') === 'system' && contrast.matches ? 'contrast' : pref('theme');
  root.dataset['density'] = pref('density');
  root.dataset['motion'] = pref('reduceMotion') ? 'less' : '';
  root.style.setProperty('--scale', String(pref('scale') / 100));
}

/** Applies the settings now and whenever they change. */
export function startTheme() {
  apply();
  onPref(apply);
  contrast.addEventListener('change', apply);
}
