// Shows the agent's plan for the firings that are undone, on the page of a job and for the list of jobs.

/** @import {Job, RepairPlan} from '../api/types.js' */
/** @import {Selection} from './undone.js' */
import { commandLine } from './command-line.js';
import { dismissal } from './offers.js';
import { perform } from './perform.js';
import { planNotes, planTable } from './plan-table.js';
import {
  amount,
  furtherHosts,
  pinned,
  planQuery,
  repairCommand,
  selectionOf,
  undoneCount,
  undoneOf,
} from './undone.js';
import * as api from '../api/client.js';
import { actionButton, h, redraw, setText, warning } from '../lib/dom.js';
import { costly, Resource } from '../state/resource.js';
import { store } from '../state/store.js';
import { open } from '../widgets/dialog.js';

// A job can fail every second, so a plan is not loaded more often than once in this many milliseconds.
const planPause = 5000;

/** @type {import('../state/resource.js').Pace} */
const pace = (took) => Math.max(planPause, costly(took));

/** Each plan has new fingerprints, which must not cause a redraw that ends a selection of text. @param {unknown} data */
const withoutFingerprints = (data) => JSON.stringify(data, (key, value) => (key === 'firings' ? undefined : value));

/** @param {() => void} dismiss */
const dismissButton = (dismiss) =>
  actionButton('Dismiss …', dismiss, { class: 'operates', 'aria-label': 'Dismiss these failures' });

/**
 * Loads the plan for the open problems of some jobs, and a command that keeps its meaning after their next success. The
 * rows are those of the command's own plan.
 * @param {string} subject a Selection in JSON
 */
async function loadWithCommand(subject) {
  const selection = JSON.parse(subject);
  const plan = await api.repairPlan(planQuery(selection));
  const [manual, firings] = [true, false].map((wanted) =>
    plan.work.filter(({ state }) => (state === 'manual') === wanted),
  );
  if (firings.length === 0) {
    return { ...plan, command: '' };
  }
  const exact = pinned(selection, firings);
  const { work } = await api.repairPlan(planQuery(exact));
  return {
    ...plan,
    work: [...work.filter(({ state }) => state !== 'manual'), ...manual],
    command: repairCommand(exact),
  };
}

/** The dialog with the plan for the jobs in the list. */
export class ListPlan {
  /** @type {Selection} */
  #selection = {};
  #body = h('div', { class: 'question' });
  #plan = new Resource({
    ask: loadWithCommand,
    changed: () => this.#draw(),
    isShown: () => this.#body.isConnected,
    pace,
  });

  constructor() {
    store.on('jobs', () => this.#plan.invalidate());
  }

  /** @param {Selection} selection */
  open(selection) {
    this.#selection = selection;
    this.#plan.update('');
    this.#plan.update(JSON.stringify(selection));
    this.#draw();
    open('Repair plan', 'plan-dialog', [this.#body]);
  }

  #draw() {
    const [plan, notice] = [this.#plan.answer, this.#plan.notice('the plan')];
    const dismiss = () => {
      this.#body.closest('dialog')?.close();
      perform(dismissal(this.#selection));
    };
    redraw(this.#body, withoutFingerprints([plan, notice]), () => {
      if (!plan) {
        return [warning(notice) || h('p', {}, 'Loading …')];
      }
      const { work, command, dismissals } = plan;
      const button = dismissals && dismissButton(dismiss);
      const intro = `The plan covers ${amount(work)}.${command && ' The command asks before it starts anything.'}`;
      return [
        warning(notice),
        h('p', {}, work.length > 0 ? intro : 'Nothing is left to repair.'),
        work.length > 0 && planTable(work),
        ...planNotes(plan),
        command ? commandLine(command, button) : h('p', {}, button),
      ];
    });
  }
}

/** The plan on the page of a job. It is shown only if more is undone than the first button repairs. */
export class JobPlan {
  #problems = '';
  #plan = new Resource({
    ask: (subject) => this.#load(subject),
    changed: () => this.#draw(),
    isShown: () => this.element.checkVisibility(),
    pace,
  });
  /** @type {Job|undefined} */
  #job;

  #notice = h('div');
  #summary = h('summary');
  #body = h('div');
  // On a phone, the output must stay on the first screen.
  #details = h('details', { open: innerWidth >= 760, hidden: true }, this.#summary, this.#body);
  element = h('div', { class: 'job-plan', 'data-testid': 'job-plan' }, this.#notice, this.#details);

  /** Loads the plan if the problems of the job have changed. @param {Job} [job] */
  update(job) {
    this.#job = job && undoneCount(job) + furtherHosts(job).length > 1 ? job : undefined;
    const problems = this.#job ? JSON.stringify([this.#job.name, undoneOf(this.#job), this.#job.failing_on]) : '';
    if (this.#problems !== problems) {
      this.#problems = problems;
      this.#plan.update(this.#job ? JSON.stringify(selectionOf(this.#job)) : '');
    }
    this.#draw();
  }

  /**
   * The plan needs its own command only if the remedies do not cover all hosts.
   * @param {string} subject a Selection in JSON
   * @returns {Promise<RepairPlan & {command?: string}>}
   */
  #load(subject) {
    return this.#job && furtherHosts(this.#job).length > 0
      ? loadWithCommand(subject)
      : api.repairPlan(planQuery(JSON.parse(subject)));
  }

  #draw() {
    const [job, plan, notice] = [this.#job, this.#plan.answer, this.#plan.notice('the repair plan')];
    redraw(this.#notice, notice, () => [warning(notice)]);
    this.#details.hidden = !job || !plan?.work.length;
    if (job && plan) {
      const commands = plan.command
        ? [plan.command]
        : undoneOf(job).flatMap(({ undone, command }) => (undone ? command : []));
      const button = () => plan.dismissals && dismissButton(() => perform(dismissal(selectionOf(job), job.name)));
      setText(this.#summary, `Repair plan for ${amount(plan.work)}`);
      redraw(this.#body, withoutFingerprints([job.name, plan, commands]), () => [
        planTable(plan.work),
        ...planNotes(plan),
        ...commands.map((command, i) => commandLine(command, i === commands.length - 1 && button())),
      ]);
    }
  }
}
