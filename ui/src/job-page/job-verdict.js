// What the cluster would do if a job were due now, and what the job is waiting for.

/** @import {Why} from '../api/types.js' */
import * as api from '../api/client.js';
import { forPage } from '../lib/agent-text.js';
import { h, isolated } from '../lib/dom.js';
import * as format from '../lib/format.js';
import { condition, runsNowhere } from '../health/job-health.js';
import { JobTab } from './job-tab.js';
import { store } from '../state/store.js';

/** The verdicts of this node that say nothing about the others. */
const onlyHere = ['not-leader', 'not-owner', 'excluded', 'paused', 'disabled'];

/** What the cluster would do with a firing that was due now. @param {Why} why */
function verdict(why) {
  const { node, host, now, health } = why;
  if (!now) {
    return null;
  }
  const obstacle = condition(why, runsNowhere(why) ? 'stopped' : 'paused');
  if (obstacle) {
    return h(
      'p',
      { class: 'verdict would-skip' },
      h('strong', {}, 'If the job were due now, it would not run'),
      ': ',
      isolated(`${obstacle.kind}, ${forPage(obstacle.detail, store.now())}.`),
    );
  }
  const runners = (now.action === 'run' || onlyHere.includes(now.code)) && health?.runs_on;
  const action = runners ? 'run' : now.action;
  return h(
    'p',
    { class: `verdict would-${action}` },
    h(
      'strong',
      {},
      `If the job were due now, it would ${action === 'run' ? 'run' : 'not run'} on `,
      isolated(runners ? format.listed(runners) : (host ?? node)),
    ),
    ': ',
    isolated(forPage(now.reason, store.now())),
    '.',
  );
}

/** @param {Why} why */
function draw(why) {
  const { owed } = why;
  const waiting = condition(why, 'approval') ? 'Waiting for approval' : 'Waiting to run';
  return [
    verdict(why),
    ...(why.health?.withheld ?? []).map(({ nodes, reason }) =>
      h('p', { class: 'remark' }, isolated(`The job does not run on ${format.listed(nodes)}: ${reason}.`)),
    ),
    owed
      ? h(
          'p',
          { class: 'remark' },
          `${waiting}: ${format.count(owed.count, 'firing')} since ${format.when(owed.first, store.now(), true)}. `,
          isolated(owed.waits ?? ''),
        )
      : null,
  ];
}

/** @extends {JobTab<Why>} */
export class JobVerdict extends JobTab {
  constructor() {
    super(api.why, draw);
  }
}

customElements.define('job-verdict', JobVerdict);
