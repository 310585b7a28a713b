// Shows the agent's plan for the firings that are undone, on the page of a job and for the list of jobs.

/** @import {Job, RepairPlan} from '../api/types.js' */
/** @import {Selection} from './undone.js' */
import { copy } from './actions.js';
import { dismissal } from './offers.js';
import { perform } from './perform.js';
import { planNotes, planTable } from './plan-table.js';
import { amount, firingsIn, mayLeaveMore, planQuery, repairCommand, selectionOf, undoneOf } from './undone.js';
import * as api from '../api/client.js';
import { actionButton, button, h, isolated, redraw, setText, warning } from '../lib/dom.js';
import { costly, Resource } from '../state/resource.js';
import { ask } from './question.js';

// A job can fail every second, so its plan is not loaded more often than once in this many milliseconds.
const planPause = 5000;

/**
 * @param {RepairPlan} plan
 * @param {Selection} selection
 * @param {() => void} dismiss
 */
function planContent(plan, selection, dismiss) {
  const command = repairCommand(selection);
  const actions = h(
    'div',
    { class: 'plan-command' },
    h('code', { class: 'command' }, isolated(command)),
    button('Copy', () => void copy(command, 'the command'), { 'aria-label': 'Copy the repair command' }),
    plan.dismissals &&
      actionButton('Dismiss …', dismiss, { class: 'operates', 'aria-label': 'Dismiss these failures' }),
  );
  return plan.work.length > 0
    ? [planTable(plan.work), ...planNotes(plan), actions]
    : [h('p', {}, 'Nothing is left to repair.'), ...planNotes(plan)];
}

/** Opens the plan for the jobs in the list. @param {Selection} selection */
export function openPlan(selection) {
  /** @param {HTMLElement} within the dialog */
  const dismiss = (within) => {
    within.closest('dialog')?.close();
    perform(dismissal(selection));
  };
  return ask({ title: 'Repair plan', testid: 'plan-dialog', failed: 'Could not load the plan' }, async () => {
    const plan = await api.repairPlan(planQuery(selection));
    const intro = h(
      'p',
      {},
      plan.work.length > 0 && `The plan covers ${amount(plan.work)}. The command asks before it starts anything.`,
    );
    return { content: [intro, ...planContent(plan, selection, () => dismiss(intro))] };
  });
}

/** The plan on the page of a job. It is shown only if more is undone than the first button repairs. */
export class JobPlan {
  #problems = '';
  #plan = new Resource({
    ask: (subject) => api.repairPlan(planQuery(JSON.parse(subject))),
    changed: () => this.#draw(),
    isShown: () => this.element.checkVisibility(),
    pace: (took) => Math.max(planPause, costly(took)),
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
    this.#job = job && mayLeaveMore(job) ? job : undefined;
    const problems = this.#job ? JSON.stringify([this.#job.name, undoneOf(this.#job), this.#job.failing_on]) : '';
    if (this.#problems !== problems) {
      this.#problems = problems;
      this.#plan.update(this.#job ? JSON.stringify(selectionOf(this.#job)) : '');
    }
    this.#draw();
  }

  #draw() {
    const [job, plan] = [this.#job, this.#plan.answer];
    const notice = this.#plan.notice('the repair plan');
    redraw(this.#notice, notice, () => [warning(notice)]);
    this.#details.hidden = !job || !plan || firingsIn(plan.work) < 2;
    if (job && plan) {
      const selection = selectionOf(job);
      const dismiss = () => perform(dismissal(selection, job.name));
      setText(this.#summary, `Repair plan for ${amount(plan.work)}`);
      // Each answer has new fingerprints, which must not end a selection of text.
      const shown = { ...plan, work: plan.work.map((work) => ({ ...work, firings: undefined })) };
      redraw(this.#body, [job.name, shown], () => planContent(plan, selection, dismiss));
    }
  }
}
