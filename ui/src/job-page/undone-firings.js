// The firings of a job that are still undone, whether or not they are a problem.

/** @import {Job, Standing} from '../api/types.js' */
/** @import {Selection} from '../actions/undone.js' */
import { dismissal, repair } from '../actions/offers.js';
import { perform } from '../actions/perform.js';
import { firingsText, selectionOf } from '../actions/undone.js';
import * as api from '../api/client.js';
import { actionButton, h, isolated, redraw, warning } from '../lib/dom.js';
import { listed } from '../lib/format.js';
import { lastDays } from '../lib/periods.js';
import { jobAddress } from '../routing/fragments.js';
import { Resource } from '../state/resource.js';
import { store } from '../state/store.js';

/** How many days the page looks back. */
export const recentDays = 28;

/**
 * The buttons that repair and dismiss a selection, if the token allows that.
 * @param {Job} job
 * @param {Selection} selection
 * @param {string} what names the selection for screen readers
 */
export function settleButtons({ name }, selection, what) {
  const buttons = [repair(selection, name), dismissal(selection, name)].map((offer) => {
    const label = selection.from === selection.to ? offer.label : offer.label.replace('…', 'all …');
    return actionButton(label, () => perform(offer), { class: 'small', 'aria-label': `${label} ${what}` });
  });
  return store.mayOperateOn(name) && h('span', { class: 'settle' }, ...buttons);
}

/** Loads the undone firings of the job on the page, and names them in one line. */
class UndoneFirings {
  element = h('div', { 'data-testid': 'undone' });
  /** @type {Job|undefined} */
  #job;
  #data = new Resource({
    ask: (name) => api.undoneFirings(name, lastDays(recentDays, store.now()).from),
    changed: () => this.draw(),
    isShown: () => this.element.checkVisibility(),
    pace: (took) => 10 * took,
  });

  /** Undefined until they are loaded. @returns {Standing[]|undefined} */
  get standings() {
    return this.#data.answer?.standings;
  }

  /** Loads the firings of a job, or loads them again. @param {Job} [job] */
  update(job) {
    this.#job = job;
    this.#data.update(job?.name ?? '');
    this.draw();
  }

  draw() {
    const [job, { answer }, notice] = [this.#job, this.#data, this.#data.notice('the undone firings')];
    // Replacing an element while it is pressed would lose the click.
    if (!this.element.matches(':active')) {
      redraw(this.element, [answer, notice, store.access], () => [
        warning(notice),
        job && answer && answer.standings.length > 0 && summary(job, answer.standings, answer.truncated),
      ]);
    }
  }
}

/** @param {Job} job @param {Standing[]} standings oldest first @param {boolean} [isTruncated] */
function summary(job, standings, isTruncated) {
  const count = standings.reduce((sum, one) => sum + one.count, 0);
  const from = standings[0].first;
  const to = standings.map(({ last }) => last).reduce((a, b) => (Date.parse(a) > Date.parse(b) ? a : b));
  const hosts = [...new Set(standings.flatMap(({ node }) => node ?? []))].sort();
  const text = [
    `Still undone: ${firingsText({ first: from, last: to, count }, store.now())}${hosts.length > 0 ? ` on ${listed(hosts)}` : ''}.`,
    isTruncated && 'Older firings may be undone too.',
    !standings.some(({ problem }) => problem) && 'The job has succeeded since, so this is no longer reported.',
  ];
  return h(
    'p',
    { class: 'remark undone' },
    h(
      'span',
      {},
      isolated(text.filter(Boolean).join(' ')),
      ' ',
      h('a', { href: jobAddress(job.name, `firings/${new URLSearchParams({ from, to })}`) }, 'Show'),
    ),
    settleButtons(job, selectionOf(job, { from, to }), 'of the last weeks'),
  );
}

export const undoneFirings = new UndoneFirings();
