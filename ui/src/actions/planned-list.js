// The pauses and silences that begin later.

/** @import {PlannedPeriod} from '../api/types.js' */
import * as api from '../api/client.js';
import { withdraw } from './actions.js';
import { noteAndAuthor } from './silences.js';
import { mark, silenceMark } from '../health/status-icons.js';
import { actionButton, h, isolated, redraw, warning } from '../lib/dom.js';
import { when } from '../lib/format.js';
import { Resource } from '../state/resource.js';
import { store } from '../state/store.js';
import { targetText } from '../lib/name-patterns.js';

/** Names what a period covers. @param {PlannedPeriod} period */
function subject({ job, node, ...target }) {
  const jobs = targetText(target) === '*' ? 'All jobs' : (job ?? targetText(target));
  return jobs ? jobs + (node ? ` on ${node}` : '') : `Node ${node}`;
}

export class PlannedList {
  element = h('div', { class: 'planned', 'data-testid': 'planned' });
  #periods = new Resource({ ask: api.planned, changed: () => this.#draw(), isShown: () => this.#isShown() });

  /** The periods that have not begun. */
  get ahead() {
    return this.#periods.answer?.filter(({ begun }) => !begun) ?? [];
  }

  /** Loads the periods again. No event reports their changes. */
  update() {
    this.#periods.update('all');
  }

  /** @returns {boolean} */
  #isShown() {
    return this.element.checkVisibility();
  }

  #draw() {
    const [{ ahead }, notice] = [this, this.#periods.notice('the planned periods')];
    redraw(this.element, [ahead, notice], () => [
      warning(notice),
      ahead.length > 0 && h('h2', {}, 'Planned'),
      ahead.length > 0 && h('ul', { class: 'paused' }, ...ahead.map((period) => this.#item(period))),
    ]);
  }

  /** @param {PlannedPeriod} period */
  #item(period) {
    const { kind, from, until = from } = period;
    const times = `from ${when(from, store.now())} until ${when(until, store.now())}`;
    return h(
      'li',
      {},
      kind === 'pause' ? mark('paused', true) : silenceMark(),
      h(
        'span',
        {},
        isolated(subject(period), 'name'),
        ` will be ${kind === 'pause' ? 'paused' : 'silenced'} ${times}`,
        h('div', { class: 'dim' }, noteAndAuthor(period)),
      ),
      actionButton('Withdraw', () => void withdraw(period), { class: 'operates' }),
    );
  }
}
