// The rows of a job's list of firings.

/** @import {Child} from '../lib/dom.js' */
/** @import {FiringResult, Job, Run, RunningRun, Why} from '../api/types.js' */
import { isLeft } from '../actions/offers.js';
import { noteAndAuthor } from '../actions/silences.js';
import { selectionOf } from '../actions/undone.js';
import { manualDismissal } from './dismissals.js';
import { standingOf } from './firing-results.js';
import { settleButtons } from './undone-firings.js';
import { healthOfOutcome } from '../health/job-health.js';
import { labelled, mark } from '../health/status-icons.js';
import { cause, starter } from '../health/status-text.js';
import { forPage } from '../lib/agent-text.js';
import { h, isolated } from '../lib/dom.js';
import { between, count, duration, utc, when } from '../lib/format.js';
import { plain } from '../output/ansi.js';
import { runAddress } from '../routing/fragments.js';
import { resultName } from '../runs/run-plot.js';
import { store } from '../state/store.js';

export const firingHeads = ['Due', 'Standing', 'Host', 'Runs', 'Note', 'Actions'];

// The page of a run lists the earlier attempts.
const shownRuns = 4;

/** @param {Job} job @param {FiringResult} result @param {Why} why @returns {Child[]} */
export function firingCells(job, result, why) {
  const { at, first, last, node = '', runs = [], running = [] } = result;
  const ended = runs.at(-1);
  const dismissal = last ? result.dismissal : ended && manualDismissal(why, ended);
  const standing = standingOf({ ...result, dismissal });
  const due = first && last ? between(first, last, store.now()) : when(at, store.now(), true);
  const remark = last ? result.count > 1 && count(result.count, 'firing') : 'without a firing';
  const all = [...runs, ...running];
  const selection = selectionOf(job, { from: first, to: last, node });
  return [
    h('span', { title: utc(at) }, due, remark && h('div', { class: 'dim' }, remark)),
    standing && labelled(...standing),
    isolated(node),
    h(
      'div',
      {},
      all.length > shownRuns && h('div', { class: 'dim' }, count(all.length - shownRuns, 'earlier run')),
      ...all.slice(-shownRuns).map((run) => runLine(job, run)),
      running.length === 0 && ended?.outcome !== result.result && withoutRun(result.result),
    ),
    h('div', {}, dismissal && h('div', {}, isolated(noteAndAuthor(dismissal))), ...notes(result, why)),
    isLeft(result.standing) && settleButtons(job, selection, `${due} ${node}`),
  ];
}

/** @param {Job} job @param {Partial<Run> & Pick<RunningRun, 'unreachable'>} run */
function runLine(job, run) {
  const { outcome, unreachable, started_at: start, trigger, trial } = run;
  const look = outcome ? healthOfOutcome(outcome) : unreachable ? 'lost' : 'running';
  const name = outcome ? resultName(outcome) : unreachable ? 'Not responding' : 'Running';
  const facts = [
    start && when(start, store.now(), true),
    typeof run.duration === 'number' && duration(run.duration),
    trial && 'trial',
    trigger !== 'schedule' && `by ${starter(run, job)}`,
  ];
  return h(
    'div',
    {},
    mark(look, true),
    ' ',
    h('a', { href: runAddress(job.name, run.run_id) }, name),
    ' ',
    isolated(facts.filter(Boolean).join(', '), 'dim'),
  );
}

/** Names a result that is not the outcome of a run. @param {string} result */
function withoutRun(result) {
  const name = result === 'no-record' ? 'No record yet' : result[0].toUpperCase() + result.slice(1);
  return labelled(healthOfOutcome(result), name);
}

/** Explains the result and the standing. @param {FiringResult} result @param {Why} why */
function notes({ result, reason, standing_reason: ofStanding, runs = [], running = [] }, { placements = {} }) {
  const ended = runs.at(-1);
  const texts = [
    reason ?? (ended && cause(ended)),
    ended?.cleanup_failure,
    result !== 'skipped' && ofStanding, // That of a skip repeats its reason.
    placements[(running.at(-1) ?? ended)?.run_id ?? ''],
  ];
  return [
    isolated(forPage([...new Set(texts)].filter(Boolean).join('; '), store.now())),
    ended?.error_line && h('code', { class: 'error-line' }, isolated(plain(ended.error_line))),
  ];
}
