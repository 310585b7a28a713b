// Says what the pause in the form would skip, and which command does the same.

/** @import {Folded} from '../health/job-groups.js' */
import * as api from '../api/client.js';
import { split } from '../api/qualified-names.js';
import { h, isolated, warning } from '../lib/dom.js';
import { count, listed, shellWord, when } from '../lib/format.js';
import { withoutOverrides } from '../lib/text-direction.js';
import { Resource } from '../state/resource.js';
import { store } from '../state/store.js';

/**
 * A pause as entered. It has either a job or a pattern. The times are in milliseconds.
 * @typedef {{job?: string, match?: string, isPlanned: boolean, start: number, end: number, note: string}} Draft
 */

const shownFirings = 6;

/** @param {{job: string, at: string|number}[]} firings @param {string} more what the rest is called */
const firingList = (firings, more) => [
  firings.length > 0 &&
    h(
      'ul',
      {},
      ...firings
        .slice(0, shownFirings)
        .map(({ job, at }) => h('li', {}, h('strong', {}, when(at, store.now())), ' ', isolated(job))),
    ),
  firings.length > shownFirings && h('p', { class: 'dim' }, `and ${count(firings.length - shownFirings, more)}`),
];

/** The effect of a pause that begins now. @param {Draft} draft @param {Folded[]} chosen */
export function immediateEffect({ end }, chosen) {
  const due = chosen
    .flatMap(({ job, nextAt: at }) => (at !== null && at < end && job.enabled ? { job: job.name, at } : []))
    .sort((a, b) => a.at - b.at);
  const running = chosen.filter(({ job }) => job.running).length;
  return [
    h(
      'p',
      {},
      due.length === 0
        ? 'Nothing is due during the pause.'
        : `${count(due.length, 'job')} would have run during the pause.`,
    ),
    ...firingList(due, 'more job'),
    running > 0 && h('p', {}, `${count(running, 'running job')} will not be stopped.`),
  ];
}

/** The effect of a pause that begins later. Only the agent knows the firings after the next one. */
export class PlannedEffect {
  #subject = '';
  #calendar;

  /** @param {() => boolean} isShown @param {() => void} changed */
  constructor(isShown, changed) {
    const ask = (/** @type {string} */ subject) => {
      const [start, end, pattern] = JSON.parse(subject);
      return api.calendar(start, end, pattern);
    };
    this.#calendar = new Resource({ ask, changed, isShown });
  }

  /** @param {Draft} draft @param {Folded[]} chosen */
  of({ job = '', match = split(job).name, start, end }, chosen) {
    const subject = JSON.stringify([start, end, match]);
    if (this.#subject !== subject) {
      this.#subject = subject;
      this.#calendar.update(subject);
    }
    const { firings = [], frequent = [] } = this.#calendar.answer ?? {};
    const period = `from ${when(start, store.now())} until ${when(end, store.now())}`;
    const areOfOtherHosts = chosen.some((entry) => entry.job.remote || entry.group);
    const isEmpty = this.#calendar.answer && firings.length + frequent.length === 0 && !areOfOtherHosts;
    return [
      h('p', {}, `Skips the firings of ${count(chosen.length, 'job')} on all hosts ${period}.`),
      warning(this.#calendar.notice('the firings')),
      isEmpty && h('p', {}, 'Nothing is due during the pause.'),
      ...firingList(firings, 'more firing'),
      frequent.length > 0 && h('p', {}, isolated(`It skips more than 24 firings of ${listed(frequent)}.`)),
      areOfOtherHosts && h('p', { class: 'dim' }, 'The firings of jobs that belong to other hosts are not listed.'),
    ];
  }
}

/** The command that makes the same pause. @param {Draft} draft */
export function pauseCommand({ job, match = '', isPlanned, start, end, note }) {
  const minutes = Math.round((end - start) / 60_000);
  const host = !isPlanned && store.entries.get(job ?? '')?.job.host;
  const { name } = split(job ?? '');
  const jobs = match === '*' ? '-all' : `-match=${shellWord(match)}`;
  return [
    'yacron2 pause',
    isPlanned && `-from=${new Date(start).toISOString().replace('.000', '')}`,
    `-for=${minutes % 60 === 0 ? `${minutes / 60}h` : `${minutes}m`}`,
    note && `-note=${shellWord(withoutOverrides(note))}`,
    host && `-node=${shellWord(host)}`,
    job === undefined ? jobs : `${name.startsWith('-') ? '-- ' : ''}${shellWord(name)}`,
  ]
    .filter(Boolean)
    .join(' ');
}
