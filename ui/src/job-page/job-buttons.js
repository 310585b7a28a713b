// The buttons and the menu on the page of a job. Stop has a place of its own, which no other button ever takes.

/** @import {Advice} from './advice.js' */
/** @import {Entry} from '../state/store.js' */
/** @import {Job} from '../api/types.js' */
import * as actions from '../actions/actions.js';
import * as api from '../api/client.js';
import { failedRun } from '../actions/earlier-values.js';
import { askSilence } from '../actions/silences.js';
import { actionButton, button, h, setText } from '../lib/dom.js';
import { errorText } from '../lib/format.js';
import { startAddress } from '../routing/fragments.js';
import { store } from '../state/store.js';
import { menu } from '../widgets/menu.js';
import { ignoreClickAfterMove } from '../widgets/misclick-guard.js';
import { toast } from '../widgets/toasts.js';

/** @typedef {{job: string, run: string, shownNode: () => string|undefined, copyLink: () => void}} Page */

export class JobButtons {
  #page;
  /** @type {Advice} */
  #advice = { kind: 'run', label: '' };
  #look = '';
  #changedAt = -Infinity;

  #main = actionButton('', () => this.#follow());
  #reject = button('Reject', () => this.#decide('Reject'), { class: 'danger approves' });
  #pause = actionButton('Pause', () => this.#pauseOrResume(), { class: 'operates', 'data-testid': 'pause-button' });
  #stop = button('Stop', () => void actions.cancel(this.#page.job, this.#page.shownNode()), {
    class: 'danger apart operates',
    'data-testid': 'cancel-button',
  });
  #extraRun = button('Run now', () => this.#run(), { class: 'operates', 'data-testid': 'extra-run-button' });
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
      button('Copy link', () => this.#page.copyLink()),
      button('Copy command', () => void actions.copy(this.#job?.command ?? '', 'the command')),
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

  /** @param {Entry} entry @param {Advice} advice */
  draw({ job, paused }, advice) {
    this.#advice = advice;
    const canRun = job.enabled && Boolean(job.command || job.remote);
    const isUndecided = job.awaiting !== undefined;

    setText(this.#main, advice.label);
    this.#main.className = `primary ${advice.kind === 'decide' ? 'approves' : 'operates'}`;
    this.#main.dataset['testid'] = `${advice.kind}-button`;
    this.#main.disabled = advice.kind === 'run' && !canRun;
    this.#reject.hidden = !isUndecided;
    this.#pause.hidden = isUndecided;
    this.#pauseItem.hidden = !isUndecided;
    for (const pause of [this.#pause, this.#pauseItem]) {
      setText(pause, paused ? 'Resume' : 'Pause');
      pause.disabled = !job.enabled && !paused;
    }
    this.#extraRun.hidden = advice.kind === 'run' || !canRun;
    setText(this.#extraRun, job.parameters ? 'Run …' : 'Run now');
    // With parameters, the other button already opens the form.
    this.#form.hidden = !canRun || job.parameters !== undefined || store.cluster?.backend !== 'gossip';
    this.#stop.disabled = !job.running && !job.retry;

    const look = [job.name, advice.label, 'firing' in advice && advice.firing, paused].join();
    if (this.#look !== look) {
      [this.#look, this.#changedAt] = [look, performance.now()];
    }
  }

  #follow() {
    const [advice, job] = [this.#advice, this.#job];
    if (!job) {
      return;
    }
    const failed = (/** @type {unknown} */ error) => toast(`Could not load the chain: ${errorText(error)}`, 'bad');
    switch (advice.kind) {
      case 'decide':
        this.#decide('Approve');
        break;
      case 'retry':
        actions.openLoaded(
          ({ askRetry }) =>
            void api.chain(job.name, advice.firing).then((round) => askRetry(round, advice.from), failed),
        );
        break;
      case 'round':
        actions.openLoaded(({ runChain }) => void api.chain(job.name, '').then(runChain, failed));
        break;
      case 'rerun':
        actions.openLoaded(({ askRerun }) => void askRerun(job, advice.problem, advice.rerun));
        break;
      default:
        this.#run(advice.node);
    }
  }

  /** @param {string} [node] */
  #run(node) {
    void actions.run(this.#page.job, { repeated: this.#page.run, node });
  }

  /** @param {'Approve'|'Reject'} verb */
  #decide(verb) {
    const [advice, { job }] = [this.#advice, this.#page];
    if (advice.kind === 'decide') {
      actions.openLoaded(({ askDecision }) => void askDecision(job, advice.firing, verb, advice.again));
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
