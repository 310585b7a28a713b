// The schedule tab: description, next firings and warnings.

/** @import {Next} from '../api/types.js' */
import * as api from '../api/client.js';
import { h, isolated } from '../lib/dom.js';
import { firingList } from '../schedule/firing-list.js';
import * as format from '../lib/format.js';
import { JobTab } from './job-tab.js';
import { zoneOf } from '../health/status-text.js';
import { remarks } from '../schedule/warnings.js';
import { address } from '../schedule/sandbox-input.js';
import { describe } from '../schedule/describe.js';
import { store } from '../state/store.js';

const shown = 6;

/** Descriptions of the concurrency policies. @type {Record<string, string>} */
const policies = {
  Allow: 'another run starts in parallel (Allow)',
  Forbid: 'the firing is skipped (Forbid)',
  Replace: 'the old run is stopped, and a new run starts (Replace)',
};

/** @param {Next} next */
function draw(next) {
  const entry = store.entries.get(next.name);
  if (!entry) {
    return [];
  }
  const { job } = entry;
  const zone = zoneOf(job);
  const either = next.dayMatch === 'or';
  const list = [
    ...remarks(job.schedule, zone, either),
    overlaps(
      next,
      job.history.map((run) => run.duration ?? 0),
    ),
  ].filter(Boolean);
  const when = job.after
    ? [h('p', {}, 'The job runs each time these jobs have ended: ', isolated(job.after.join(', ')), '.')]
    : job.schedule === 'manual'
      ? [h('p', {}, 'The job runs only on request.')]
      : [
          h('p', {}, isolated(job.schedule, 'mono'), h('span', { class: 'dim' }, `  ${zone}`)),
          h('p', { text: describe(job.schedule, zone, either) }),
          ...list.map((text) => h('p', { class: 'remark', text })),
          h('h2', {}, 'Next firings'),
          next.firings.length > 0
            ? firingList(next.firings, zone, store.now())
            : h(
                'p',
                { class: 'dim' },
                job.schedule === '@reboot'
                  ? 'The job runs once, when the agent starts.'
                  : 'None: this schedule never fires again.',
              ),
          h(
            'p',
            {},
            h(
              'a',
              {
                href: address({ schedule: job.schedule.split(';')[0], zone: zone === 'UTC' ? '' : zone, either }),
                'data-testid': 'try-schedule',
              },
              'Try another schedule',
            ),
          ),
        ];
  return [
    ...when,
    h('h2', {}, 'Settings'),
    h(
      'dl',
      { class: 'pairs' },
      ...pair('Enabled', job.enabled ? 'yes' : 'no'),
      ...pair('Time zone', zone),
      ...pair(
        'Captured output',
        [job.captureStdout || job.keepStdout ? 'stdout' : '', job.captureStderr ? 'stderr' : '']
          .filter(Boolean)
          .join(' and ') || 'nothing',
      ),
      ...(next.concurrencyPolicy
        ? pair('If still running', policies[next.concurrencyPolicy] ?? next.concurrencyPolicy)
        : []),
      ...(job.clusterPolicy ? pair('Cluster policy', job.clusterPolicy) : []),
    ),
  ];
}

/** @param {string} name @param {string} value */
const pair = (name, value) => [h('dt', { text: name }), h('dd', {}, isolated(value))];

/**
 * Whether runs last longer than the time to the next firing.
 * @param {Next} next
 * @param {number[]} durations
 */
function overlaps({ firings: list, concurrencyPolicy: policy }, durations) {
  const gaps = list.slice(1).map((firing, i) => (Date.parse(firing.at) - Date.parse(list[i]?.at ?? '')) / 1000);
  const longest = Math.max(0, ...durations);
  const shortest = Math.min(...gaps);
  return gaps.length > 0 && longest > shortest
    ? `A run took ${format.duration(longest)}, but the firings are only ${format.span(shortest)} apart: ${policy === undefined ? 'runs may overlap' : `if the job is still running, ${policies[policy] ?? policy}`}.`
    : '';
}

/** @extends {JobTab<Next>} */
class JobSchedule extends JobTab {
  constructor() {
    super((job) => api.next(job, shown), draw);
  }
}

customElements.define('job-schedule', JobSchedule);
