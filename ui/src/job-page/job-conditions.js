// What the agent has found about a job, with the run that caused it and the command that ends it.

/** @import {Condition} from '../api/types.js' */
import { commandLine } from '../actions/command-line.js';
import { runAddress } from '../routing/fragments.js';
import { h, isolated } from '../lib/dom.js';
import { forPage } from '../lib/agent-text.js';
import { count, when } from '../lib/format.js';
import { problemLooks } from '../health/job-health.js';
import { heldUp } from '../health/node-problems.js';

/** Says how long a job has been failing, or returns ''. @param {Condition} condition @param {number} now */
const streak = ({ failures = 0, since }, now) =>
  failures > 1 && since ? ` ${count(failures, 'run')} have failed since ${when(since, now)}.` : '';

/** Says when a problem that alertAfter delays will be sent, or returns ''. @param {Condition} condition @param {number} now */
const delay = ({ alert_at: at }, now) =>
  at ? ` It is reported at ${when(at, now)}, unless it is resolved by then.` : '';

/**
 * @param {string} job
 * @param {Condition[]} conditions
 * @param {number} now
 * @param {string} [shownRun] the ID of the run on the page
 */
export function conditionLines(job, conditions, now, shownRun) {
  // The head of the page describes a single problem.
  const several = conditions.filter(({ kind }) => kind in problemLooks || kind === 'blocked').length > 1;
  return conditions.flatMap((condition, i) => {
    const { kind, detail, node, run_id: run, blocks, advice, command, silenced, error_line: line } = condition;
    const finding = several
      ? `${kind[0].toUpperCase()}${kind.slice(1)}${silenced ? ' (silenced)' : ''}: ${forPage(detail, now)}${line ? `: ${line}` : ''}.`
      : '';
    const link =
      run && run !== shownRun && h('a', { href: runAddress(job, run) }, isolated(`Show the run on ${node}.`));
    const text = [isolated(finding + delay(condition, now) + streak(condition, now) + heldUp(blocks)), ' ', link];
    const isRepeated = conditions.slice(0, i).some((other) => other.command === command);
    // The buttons carry out a repair or a dismissal, on the agent that the page shows.
    const hasButton = ['repair', 'dismiss'].includes(condition.remedy?.action ?? '');
    return isRepeated || hasButton ? [h('p', {}, ...text)] : [h('p', {}, ...text, ` ${advice}:`), commandLine(command)];
  });
}
