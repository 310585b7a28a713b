// Places the orders by which an agent carries out a repair, shows their progress, and stops them.

/** @import {Order, OrderResult, RepairPlan} from '../api/types.js' */
/** @import {Selection} from './undone.js' */
import { jobOnHost } from './plan-table.js';
import { attempt } from './results.js';
import * as api from '../api/client.js';
import { split } from '../api/qualified-names.js';
import { forPage } from '../lib/agent-text.js';
import { actionButton, button, h, isolated, redraw, warning } from '../lib/dom.js';
import { count, listed, when } from '../lib/format.js';
import { embedded } from '../lib/text-direction.js';
import { Resource } from '../state/resource.js';
import { store } from '../state/store.js';
import { confirmed } from '../widgets/dialog.js';

/** The key of the storage for the ID of the ended order that the user has closed. */
const closedKey = 'yacron2.closedOrder';
const shownRemarks = 5;

/** Orders the repair of all work of a plan that is ready. @param {RepairPlan} plan @param {Selection} selection */
export async function placeOrder(plan, { lost, paused }) {
  const work = plan.work
    .filter(({ state }) => state === 'ready')
    .map(({ job, host, steps, firings = [] }) => ({
      job,
      host,
      steps,
      firings: firings.map(({ firing, run_ids: ids }) => ({ firing, run_ids: ids })),
    }));
  const { total } = await api.createOrder({ kind: 'repair', work, lost, paused });
  return `Ordered the repair of ${count(total, 'firing')}`;
}

/** @param {Order} order */
const isRunning = ({ state }) => state === 'running';

/** Loads the orders in progress, and the newest order even if it has ended. @param {string} query selects the jobs */
async function load(query) {
  const { orders } = await api.orders(query);
  const newest = orders.at(-1);
  if (!newest || isRunning(newest)) {
    return orders.filter(isRunning);
  }
  // The agent does not report a failed order whose results its author has fetched, so a hidden page must not fetch them.
  const withResults = newest.done < newest.total && !document.hidden ? await api.order(newest, query) : newest;
  return [...orders.filter(isRunning), withResults];
}

/** The progress of the orders for one job, or for all jobs. The agents have the orders, so a reload loses nothing. */
export class Orders {
  element = h('div', { class: 'orders', 'data-testid': 'orders' });
  #query = '';
  #data = new Resource({
    ask: load,
    changed: () => this.#draw(),
    isShown: () => this.element.checkVisibility(),
    pace: (took) => Math.max(500, 10 * took),
  });

  constructor() {
    store.on('tick', () => this.#data.answer?.some(isRunning) && this.#data.invalidate());
    // No event announces an order, but its runs are manual starts.
    store.on('events', () => store.events.at(-1)?.trigger === 'manual' && this.#data.invalidate());
  }

  /** @param {string} job its name, '*' for all jobs, or '' for none */
  show(job) {
    const query = job && `job=${encodeURIComponent(split(job).name)}`;
    if (this.#query !== query) {
      this.#query = query;
      this.#data.update(query);
      this.#draw();
    }
  }

  #draw() {
    const orders = (this.#data.answer ?? []).filter(({ id }) => id !== sessionStorage.getItem(closedKey));
    const notice = orders.length > 0 ? this.#data.notice('the progress') : '';
    // Replacing an element while it is pressed would lose the click.
    if (!this.element.matches(':active')) {
      redraw(this.element, [orders, notice, store.access], () => [
        ...orders.map((order) => this.#item(order)),
        warning(notice),
      ]);
    }
  }

  /** @param {Order} order */
  #item(order) {
    const { id, total, ended, done, jobs } = order;
    const close = () => {
      sessionStorage.setItem(closedKey, id);
      this.#draw();
    };
    const stop = () => void askStop(order, this.#query);
    return h(
      'div',
      { class: isRunning(order) || done === total ? 'order' : 'order remark' },
      h(
        'div',
        {},
        isolated(headline(order)),
        ...remarks(order).map((text) => h('div', { class: 'dim' }, isolated(text))),
      ),
      isRunning(order) && h('progress', { max: total, value: ended, 'aria-label': 'Firings that have a result' }),
      isRunning(order)
        ? jobs.every((job) => store.mayOperateOn(job)) &&
            actionButton(`Stop the ${kindOf(order)} …`, stop, { id: `stop-${id}`, class: 'small danger' })
        : button('Close', close, { class: 'small' }),
    );
  }
}

/** @param {Order} order */
const kindOf = ({ kind }) => (kind === 'repair' ? 'repair' : 'backfill');

/** @param {Order} order */
function subject(order) {
  const { jobs, job_count: all } = order;
  return `${kindOf(order)} of ${all > jobs.length ? count(all, 'job') : listed([...new Set(jobs)])}`;
}

/** @type {Record<string, string>} */
const endings = { finished: 'ended', stopped: 'was stopped', 'given-up': 'was given up' };

/** @param {Order} order */
function headline(order) {
  const { state, by, total, done, ended_at: end } = order;
  const stage = end ? `${endings[state] ?? state} at ${when(end, store.now())}` : 'is in progress';
  return `The ${subject(order)} ${stage}: ${done.toLocaleString('en')} of ${count(total, 'firing')} done. Ordered by ${embedded(by)}.`;
}

/** Says what an order waits for, or why it has left work. @param {Order} order */
function remarks({ waiting = [], results = [], reason }) {
  const failures = results.filter(({ result }) => ['failed', 'left', 'passed-over'].includes(result));
  const ofFiring = (/** @type {Omit<OrderResult, 'result'>} */ one) =>
    `${jobOnHost(one)}, ${when(one.firing, store.now())}: ${one.reason ?? 'not done'}`;
  const texts = [...(reason ? [reason] : []), ...[...waiting, ...failures].slice(0, shownRemarks).map(ofFiring)];
  return texts.map((text) => forPage(text, store.now()));
}

/** @param {Order} order @param {string} query selects the jobs for which the order ends */
async function askStop(order, query) {
  const effect = h('p', {}, 'No further firing starts. The runs that have begun continue.');
  if (await confirmed(`Stop the ${subject(order)}?`, 'stop-order-dialog', [effect], 'Stop')) {
    await attempt(`The ${subject(order)} was not stopped`, async () => {
      const stopped = await api.stopOrder(order, query);
      return { text: `The ${subject(order)} ${isRunning(stopped) ? 'is stopping' : 'has ended'}` };
    });
  }
}
