// The dialogs that start a round of a chain, decide on one, or repeat a round or a firing.

/** @import {Chain, Condition, FiringResult, Job, Parameter, Run, Start} from '../api/types.js' */
/** @import {Child} from '../lib/dom.js' */
/** @import {Offer} from '../actions/offers.js' */
/** @import {Shown} from '../actions/question.js' */
import { startOnOwner } from '../actions/actions.js';
import { resultOf } from '../job-page/firing-results.js';
import { valuesOfRun } from '../actions/earlier-values.js';
import { ParameterFields } from '../actions/parameter-fields.js';
import { ask } from '../actions/question.js';
import { chainAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { h, isolated } from '../lib/dom.js';
import { dateIn, listed, when } from '../lib/format.js';
import { afterRetry } from './chains.js';
import { roundValues } from './round-values.js';
import { store } from '../state/store.js';

const failed = 'Not started';

/** @param {string} instant */
const at = (instant) => when(instant, store.now(), true);

/** @param {string} text @param {string} [look] */
export const paragraph = (text, look) => h('p', { class: look }, isolated(text));

/** Names the YACRON2_DATE of a firing, which can differ from the reader's date. @param {Job|undefined} job @param {string} firing */
export function dateNote(job, firing) {
  const date = job?.timezone && dateIn(firing, job.timezone);
  return paragraph(
    `The job gets the date ${date ? `${date} (${job.timezone})` : 'of that firing in its own time zone'}.`,
  );
}

/** Says that a start of the newest firing of a problem leaves the others undone. @param {Condition} [problem] */
const earlierFirings = (problem) => (problem?.undone?.count ?? 0) > 1 && paragraph('Earlier firings stay undone.');

/** @param {Parameter[]} [parameters] */
const trialNote = (parameters = []) =>
  parameters.length > 0 &&
  paragraph('If you change a value, the run is only a trial. Its success does not count for the firing.', 'remark');

/** @param {Chain} chain @param {string} name */
const stepOf = ({ steps }, name) => steps.find((step) => step.name === name);

/**
 * Adds the fields for the values of a start.
 * @param {Child[]} content
 * @param {Parameter[]} parameters
 * @param {ParameterFields} fields
 * @param {(values: Record<string, string>) => Promise<Start>} start
 * @returns {Shown}
 */
function withValues(content, parameters, fields, start) {
  return {
    content: [...content, h('div', { class: 'fields' }, ...parameters.map((parameter) => fields.field(parameter)))],
    send: async () => (await start(Object.fromEntries(fields.chosen(parameters)))).reason ?? 'started',
  };
}

/** Warns if a repeat may duplicate work. @param {Run|null|undefined} run the last one @param {boolean} [isUnreachable] its node */
function repeatWarning(run, isUnreachable) {
  if (isUnreachable) {
    return paragraph('Its node is not responding, so it may still be running there.', 'remark');
  }
  return run?.outcome === 'success' && paragraph(`It has already succeeded, at ${at(run.finished_at)}.`, 'remark');
}

/** Identifies the runs of a firing that have begun. @param {FiringResult} [result] */
const runsOf = ({ runs = [], running = [] } = /** @type {FiringResult} */ ({})) =>
  String([...runs, ...running].map(({ run_id: id }) => id).sort());

/** Asks before a new round starts, and then shows that round. @param {Offer} offer */
export function askRound({ job }) {
  const from = location.hash;
  const title = `Run ${store.entries.get(job)?.job.dag ?? job}?`;
  return ask({ job, title, testid: 'chain-dialog', submit: 'Run the chain', failed }, async () => {
    const { name, steps } = await api.chain(job, '');
    const firsts = steps.filter((step) => !step.after?.length).map((step) => step.name);
    const declared = firsts.flatMap((first) => store.entries.get(first)?.job.parameters ?? []);
    // First jobs share the value of a parameter with the same name.
    const requiredLast = [...declared, ...declared.filter((p) => p.required)];
    const parameters = [...new Map(requiredLast.map((p) => [p.name, p])).values()];
    const effect = paragraph(`This starts a new round with today's date, beginning with ${listed(firsts)}.`);
    return withValues([effect], parameters, new ParameterFields(), async (values) => {
      const answer = await api.startChain(name, values);
      if (location.hash === from) {
        location.hash = chainAddress(name);
      }
      return answer;
    });
  });
}

/** Asks before steps and those after them run again. @param {Offer & {kind: 'retry'}} offer */
export function askRetry({ job, firing, from }) {
  const [name, ...others] = from;
  const title = `Retry from ${listed(from)}?`;
  return ask({ job: name, title, testid: 'retry-dialog', submit: 'Retry', failed }, async () => {
    const round = await api.chain(job, firing);
    const step = stepOf(round, name);
    const { following, blocked, obstacles } = afterRetry(round.steps, from);
    const then = following.length > 0 ? `, then ${listed(following)}` : '';
    const parameters = store.entries.get(name)?.job.parameters ?? [];
    const content = [
      paragraph(
        `Runs ${listed(from)}${step?.run ? ' again' : ''} in the round of ${at(firing)}${then}. Other steps keep their results.`,
      ),
      dateNote(store.entries.get(name)?.job, firing),
      blocked.length > 0 && paragraph(`${listed(blocked)} will stay blocked by ${listed(obstacles)}.`, 'remark'),
      repeatWarning(step?.run, step?.state === 'unknown'),
      trialNote(parameters),
    ];
    return withValues(content, parameters, new ParameterFields(step?.run?.values, true), async (values) => {
      const fingerprint = step?.fingerprint;
      const answer = await api.startFiring(name, firing, values, { again: true, others, fingerprint });
      for (const other of answer.together ? [] : others) {
        await api.startFiring(other, firing, {}, { again: true });
      }
      return answer;
    });
  });
}

/** Asks before a past firing runs. @param {Offer & {kind: 'rerun'}} offer */
export function askRerun({ job: name, firing, again, node = '', run, problem }) {
  const title = `Run ${name}${again ? ' again' : ''}?`;
  return ask({ job: name, title, testid: 'rerun-dialog', submit: 'Run', failed }, async () => {
    const job = await api.job(name);
    const host = store.everywhere(job) ? node : '';
    // The round of this node does not show the runs that belong to a different host, so its fingerprint cannot cover them.
    const isElsewhere = job.remote || (host !== '' && host !== store.node);
    const step = isElsewhere ? undefined : stepOf(await api.chain(name, firing), name);
    const result = await resultOf(job, firing, host);
    const [active] = result?.running ?? [];
    const fields = new ParameterFields(run && job.parameters ? await valuesOfRun(name, run) : {});
    const content = [
      paragraph(`Runs the firing of ${at(firing)}${host && ` on ${host}`}.`),
      dateNote(job, firing),
      repeatWarning(
        result?.runs?.findLast(({ trial }) => !trial),
        active?.unreachable,
      ),
      active && !active.unreachable && paragraph(`It has been running since ${at(active.started_at)}.`, 'remark'),
      job.polls && paragraph('This checks only once. It does not keep polling if the answer is "not yet".', 'remark'),
      earlierFirings(problem),
      trialNote(job.parameters),
    ];
    return withValues(content, job.parameters ?? [], fields, async (values) => {
      if (isElsewhere && runsOf(await resultOf(job, firing, host)) !== runsOf(result)) {
        throw new api.APIError(409, 'the firing has changed', [], 'changed');
      }
      const start = (/** @type {string} */ on) =>
        api.startFiring(name, firing, values, { again, node: on, fingerprint: step?.fingerprint });
      return host ? start(host) : startOnOwner(job, start);
    });
  });
}

/** Shows the values that a decision applies to, and asks for its reason. @param {Offer & {kind: 'decide'}} offer */
export function askDecision({ job, firing, verb, again }) {
  const reason = h('input', { maxlength: 500, autocomplete: 'off', autofocus: true });
  const [decision, done] = /** @type {const} */ ({ Approve: ['approve', 'approved'], Reject: ['reject', 'rejected'] })[
    verb
  ];
  const question = { job, title: `${verb} ${job}?`, testid: 'decision-dialog', submit: verb, failed: `Not ${done}` };
  return ask(question, async () => {
    const round = await api.chain(job, firing);
    const step = stepOf(round, job);
    const earlier = again && step?.run?.fail_reason;
    return {
      content: [
        paragraph(`This applies to the round of ${at(firing)}. The history keeps the decision and its reason.`),
        earlier && paragraph(`It replaces this result: ${earlier}`, 'remark'),
        h('div', { class: 'round-values' }, ...roundValues(round.steps)),
        h('label', {}, 'Reason', reason),
      ],
      send: async () => {
        await api.decide(job, {
          decision,
          reason: reason.value.trim(),
          firing,
          again,
          if_unchanged: step?.fingerprint,
        });
        return done;
      },
    };
  });
}
