// The indicators in the header that count paused jobs and silences.

import { h, redraw } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { anyPause } from '../health/job-health.js';
import { mark, silenceMark } from '../health/status-icons.js';
import { showSilences } from '../actions/silences.js';
import { store } from '../state/store.js';

/** @param {number} jobs */
function pauseIndicator(jobs) {
  const label = `${count(jobs, 'job')} paused`;
  const props = { href: '#pause', 'aria-label': label, 'data-testid': 'pause-indicator' };
  return h('a', props, mark('paused', true), ...captions(jobs, label));
}

/** @param {number} silences */
function silenceIndicator(silences) {
  const label = count(silences, 'silence');
  const props = { type: 'button', onclick: showSilences, 'aria-label': label, 'data-testid': 'silence-indicator' };
  return h('button', props, silenceMark(), ...captions(silences, label));
}

/** A narrow screen shows only the number. @param {number} number @param {string} label */
const captions = (number, label) => [h('span', { class: 'number' }, number), h('span', { class: 'label' }, label)];

/** Creates the indicators, which then update themselves. */
export function indicators() {
  const element = h('div', { class: 'indicators' });
  const draw = () => {
    const paused = store.list().filter(({ job }) => anyPause(job)).length;
    const silences = store.silences.length;
    redraw(element, [paused, silences], () => [
      paused > 0 && pauseIndicator(paused),
      silences > 0 && silenceIndicator(silences),
    ]);
  };
  store.on('jobs', draw);
  store.on('cluster', draw);
  return element;
}
