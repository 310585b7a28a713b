// The buttons and the menu on the page of a job. Stop has a place of its own, which no other button ever takes.

/** @import {Offers} from '../actions/offers.js' */
/** @import {Entry} from '../state/store.js' */
/** @import {Job} from '../api/types.js' */
import * as actions from '../actions/actions.js';
import { failedRun } from '../actions/earlier-values.js';
import { perform } from '../actions/perform.js';
import { askSilence } from '../actions/silences.js';
import { actionButton, button, h, setText } from '../lib/dom.js';
import { commandText } from '../lib/format.js';
import { startAddress } from '../routing/fragments.js';
import { store } from '../state/store.js';
import { menu } from '../widgets/menu.js';
import { ignoreClickAfterMove } from '../widgets/misclick-guard.js';

/** @typedef {{job: string, run: string, copyLink: () => void}} Page */

export class JobButtons {
  #page;
  /** @type {Offers|undefined} */
  #offers;
  #look = '';
  #changedAt = -Infinity;

  #main = this.#buttonFor('main', '');
  #reject = this.#buttonFor('reject', 'Reject', { class: 'danger approves' });
  #pause = actionButton('Pause', () => this.#pauseOrResume(), { class: 'operates', 'data-testid': 'pause-button' });
  #stop = this.#buttonFor('stop', 'Stop', {
    class: 'danger apart operates',
    'data-testid': 'cancel-button',
  });
  #extraRun = this.#buttonFor('extra', 'Run now', { class: 'operates', 'data-testid': 'extra-run-button' });
  #dismiss = this.#buttonFor('dismiss', 'Dismiss …', { class: 'operates', 'data-testid': 'dismiss-button' });
  #giveUp = this.#buttonFor('giveUp', 'Give up the run …', { class: 'operates' });
  #form = button('Run on …', () => this.#openForm(), { class: 'operates', 'data-testid': 'start-button' });
  #pauseItem = button('Pause', () => this.#pauseOrResume(), { class: 'operates' });

  element = h(
    'div',
    { class: 'acts' },
    this.#main,
    this.#reject,
    this.#pause,
    ...menu(
      'job-menu',
      'More',
      this.#extraRun,
      this.#form,
      this.#pauseItem,
      button('Silence', () => askSilence(this.#page.job), { class: 'operates', 'data-testid': 'silence-button' }),
      this.#dismiss,
      this.#giveUp,
      button('Copy link', () => this.#page.copyLink()),
      button('Copy command', () => void actions.copy(commandText(this.#job), 'the command')),
    ),
    this.#stop,
  );

  /** @param {Page} page */
  constructor(page) {
    this.#page = page;
    this.element.addEventListener('click', (event) => ignoreClickAfterMove(event, this.#changedAt), { capture: true });
  }

  /** @returns {Job|undefined} */
  get #job() {
    return store.entries.get(this.#page.job)?.job;
  }

  /** @param {keyof Offers} place @param {string} label @param {Record<string, string>} [props] */
  #buttonFor(place, label, props) {
    const act = () => {
      const offer = this.#offers?.[place];
      if (offer) {
        perform(offer);
      }
    };
    return actionButton(label, act, props);
  }

  /** @param {Entry} entry @param {Offers} [offers] absent while the run in the address is unknown */
  draw({ job, paused }, offers) {
    this.#offers = offers;
    const { main, reject, extra, dismiss, giveUp, stop } = offers ?? {};
    const canRun = job.enabled && Boolean(job.command || job.remote);

    setText(this.#main, main?.label ?? 'Run now');
    this.#main.className = `primary ${main?.kind === 'decide' ? 'approves' : 'operates'}`;
    this.#main.dataset['testid'] = `${main?.kind ?? 'no'}-button`;
    this.#main.disabled = !main || (['run', 'rerun', 'round'].includes(main.kind) && !canRun);
    this.element.classList.toggle('not-covered', !store.mayOperateOn(job.name));
    this.#reject.hidden = !reject;
    const mayChangePause = !paused || actions.mayResume(job);
    this.#pause.hidden = reject !== undefined || !mayChangePause;
    this.#pauseItem.hidden = !reject || !mayChangePause;
    for (const pause of [this.#pause, this.#pauseItem]) {
      setText(pause, paused ? 'Resume' : 'Pause');
      pause.disabled = !job.enabled && !paused;
    }
    this.#extraRun.hidden = !extra || !canRun;
    setText(this.#extraRun, extra?.label ?? '');
    // With parameters, the other button already opens the form.
    this.#form.hidden = !canRun || job.parameters !== undefined || store.cluster?.backend !== 'gossip';
    this.#dismiss.hidden = !dismiss || main?.kind === 'dismiss';
    this.#giveUp.hidden = !giveUp;
    this.#stop.disabled = !stop;

    const look = [job.name, main?.label, main && 'firing' in main && main.firing, paused].join();
    if (this.#look !== look) {
      [this.#look, this.#changedAt] = [look, performance.now()];
    }
  }

  #openForm() {
    const job = this.#job;
    location.hash = startAddress(this.#page.job, job?.parameters && (this.#page.run || failedRun(job)));
  }

  #pauseOrResume() {
    const { job } = this.#page;
    if (store.entries.get(job)?.paused) {
      void actions.resume({ job });
    } else {
      location.hash = `#pause/${encodeURIComponent(job)}`;
    }
  }
}
