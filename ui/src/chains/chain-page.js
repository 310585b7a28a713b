// One round of a chain with its actions, and a table of the rounds before it.

/** @import {Chain, Step} from '../api/types.js' */
import { chainAddress, jobAddress, segments } from '../routing/fragments.js';
import { plain } from '../output/ansi.js';
import * as api from '../api/client.js';
import { isPolling, needsApproval, pollingWords, roundWords, stepLook, stepState, stopped } from './chains.js';
import { ChainGraph } from './chain-graph.js';
import { newRound, offersOfStep } from '../actions/offers.js';
import { offerButton, perform } from '../actions/perform.js';
import { firingsText, undoneOf } from '../actions/undone.js';
import { actionButton, h, isolated, labelledTable, redraw, warning } from '../lib/dom.js';
import { count, duration, when } from '../lib/format.js';
import { unusual, usual } from '../health/job-health.js';
import { explanation } from '../health/status-text.js';
import { mark } from '../health/status-icons.js';
import { otherNotes, stepValues, valueLines } from '../runs/values.js';
import { Resource } from '../state/resource.js';
import { store } from '../state/store.js';

// Each earlier round costs a request.
const earlierRounds = 5;

/** Loads the round that an address selects, and then earlier ones. @param {string} address */
async function loadRounds(address) {
  const [, name = '', round = ''] = segments(address);
  const chain = await api.chain(name, round);
  const before = chain.rounds.filter((at) => Date.parse(at) < Date.parse(chain.firing ?? '')).slice(0, earlierRounds);
  return [chain, ...(await Promise.all(before.map((at) => api.chain(name, at))))];
}

class ChainPage extends HTMLElement {
  #rounds = new Resource({ ask: loadRounds, changed: () => this.#draw(), isShown: () => !this.hidden });

  connectedCallback() {
    store.on('jobs', (changed) => {
      if (!changed || this.#rounds.answer?.[0].steps.some((step) => changed.has(step.name))) {
        this.#rounds.invalidate();
      }
    });
    // A step can change its state without an event, for example when its node stops responding.
    store.on('cluster', () => this.#rounds.invalidate());
    store.on('tick', () => this.hidden || this.#draw());
    document.addEventListener('route', () => {
      this.#rounds.update(segments()[0] === 'chain' ? location.hash : '');
      this.#draw();
    });
  }

  #draw() {
    const [chain, ...earlier] = this.#rounds.answer ?? [];
    const notice = this.#rounds.status === 404 ? 'There is no such chain.' : this.#rounds.notice('the chain');
    const now = store.now();
    const jobs = chain?.steps
      .map(({ name }) => store.entries.get(name)?.job)
      .map((job) => [job?.running_on, job?.last_error, job?.last_run, job?.health]);
    redraw(this, [this.#rounds.answer, notice, jobs], () => {
      if (!chain) {
        return [h('h1', {}, notice || 'Loading …')];
      }
      const [headline, lead] = roundWords(chain, now);
      return [
        h(
          'nav',
          { class: 'crumbs', 'aria-label': 'Breadcrumb' },
          h('a', { href: '#chains' }, 'Chains'),
          ' / ',
          isolated(chain.dag ?? chain.name),
        ),
        h('h1', {}, isolated(headline)),
        h('p', { class: 'lead' }, isolated(lead)),
        warning(notice),
        ...otherFailures(chain, now),
        ...otherApprovals(chain, now),
        h(
          'div',
          { class: 'acts' },
          // This button comes first, so that it never takes the place of one that disappears.
          actionButton('Run the chain', () => perform(newRound(chain.name)), {
            id: 'run-chain',
            hidden: !chain.steps.every(({ name }) => store.mayOperateOn(name)),
          }),
          ...mainButtons(chain),
          chain.firing !== chain.rounds[0] && h('a', { href: chainAddress(chain.name) }, 'Show the newest round'),
        ),
        h(
          'h2',
          {},
          chain.firing
            ? h('a', { href: chainAddress(chain.name, chain.firing) }, `Round of ${when(chain.firing, now, true)}`)
            : 'Steps',
        ),
        new ChainGraph(chain.steps, (step) => stepBox(chain, step, now)),
        ...(earlier.length > 0 ? [h('h2', {}, 'Earlier rounds'), roundTable(earlier, now)] : []),
      ];
    });
  }
}

/** The buttons that let a round continue. In a long chain, those of the step are far down the page. @param {Chain} chain */
function mainButtons({ steps, firing = '' }) {
  const step = steps.find((one) => one.stopped && !one.approval) ?? steps.find(needsApproval) ?? steps.find(stopped);
  return (step ? offersOfStep(step, firing) : []).map((offer) =>
    offerButton(offer.kind === 'retry' ? { ...offer, label: `Retry from ${offer.job}` } : offer),
  );
}

/**
 * Links to the steps that have undone firings in other rounds, which the success of the shown round would hide.
 * @param {Chain} chain
 * @param {number} now
 */
function otherFailures({ firing = '', steps }, now) {
  const isOtherRound = (/** @type {string} */ at) => Date.parse(at) !== Date.parse(firing);
  return steps.flatMap(({ name }) => {
    const job = store.entries.get(name)?.job;
    return (job ? undoneOf(job) : []).flatMap(({ undone }) => {
      if (!undone || ![undone.first, undone.last].some(isOtherRound)) {
        return [];
      }
      const link = h('a', { href: jobAddress(name) }, isolated(name));
      return h(
        'p',
        { class: 'remark', 'data-testid': 'other-failures' },
        'Still undone at ',
        link,
        `: ${firingsText(undone, now)}.`,
      );
    });
  });
}

/**
 * Links to the other rounds that wait for an approval. Buttons here would look like those of the round that is shown.
 * @param {Chain} chain
 * @param {number} now
 */
function otherApprovals({ name, firing, steps }, now) {
  return steps.flatMap((step) => {
    const [round, ...newer] = step.awaiting?.filter((at) => at !== firing) ?? [];
    if (!round) {
      return [];
    }
    const link = h('a', { href: chainAddress(name, round) }, `round of ${when(round, now, true)}`);
    const more = newer.length > 0 && ` ${count(newer.length, 'more round is', 'more rounds are')} waiting.`;
    return h('p', { class: 'remark' }, 'The ', link, ' needs approval at ', isolated(step.name), '.', more);
  });
}

/** The values that a step has got or will get, and those that it wrote. @param {Step} step */
function valuesOf(step) {
  const recorded = valueLines(step.run?.values);
  if (!step.values) {
    return recorded;
  }
  const hasStarted = step.started_at !== undefined;
  const got = [hasStarted ? 'Got' : 'Will get', stepValues(step).join('\n')];
  return [got, ...recorded.filter(([label]) => label === 'Wrote')];
}

/**
 * @param {Chain} chain
 * @param {Step} step
 * @param {number} now
 */
function stepBox(chain, step, now) {
  const { name, state, run, after } = step;
  const job = store.entries.get(name)?.job;
  const running = job?.running_on?.find((one) => one.firing === chain.firing);
  const shown = running ?? run;
  const failure = run?.outcome === 'failure' && explanation(run, job);
  const reason = isPolling(step) ? pollingWords(step, now) : step.reason;
  const detail =
    needsApproval(step) || state === 'running' ? '' : plain(failure || reason || otherNotes(run ?? {}).join('; '));
  const values = valuesOf(step);
  const isUrgent = stopped(step) || needsApproval(step);
  return h(
    'div',
    {
      class: `step${stopped(step) ? ' stopped' : needsApproval(step) ? ' undecided' : ''}`,
      'data-testid': 'step',
      'data-job': name,
      'data-state': state,
    },
    h('a', { href: jobAddress(name, shown ? `run/${shown.run_id}` : '') }, mark(stepLook(step), true), isolated(name)),
    after?.length ? h('p', { class: 'after visually-hidden' }, 'after ', isolated(after.join(', '))) : null,
    h(
      'p',
      {},
      stepState(step),
      !running && !step.approval && !isPolling(step) && run?.duration ? ` in ${duration(run.duration)}` : '',
      (shown?.attempt ?? 1) > 1 && `, attempt ${shown?.attempt}`,
    ),
    shown?.started_at && h('p', {}, when(shown.started_at, now), ' on ', isolated(shown.node ?? '')),
    detail && h(stopped(step) ? 'code' : 'p', { class: 'detail' }, isolated(detail)),
    values.length > 0 &&
      h(
        'dl',
        { class: 'values' },
        ...values.flatMap(([label, text]) => [h('dt', {}, label), h('dd', {}, isolated(text))]),
      ),
    h(
      'div',
      { class: 'acts' },
      ...offersOfStep(step, chain.firing ?? '').map((offer) => offerButton(offer, isUrgent ? '' : 'plain small')),
    ),
  );
}

/** @param {Chain[]} rounds @param {number} now */
function roundTable(rounds, now) {
  const cell = (/** @type {Step} */ step) => {
    const took = step.state === 'succeeded' ? step.run?.duration : null;
    const times = unusual(took, usual(store.entries.get(step.name)?.job.history ?? []));
    return h(
      'td',
      { class: 'tight', title: step.run?.node },
      mark(stepLook(step), !took),
      ' ',
      took ? duration(took) : stepState(step),
      times !== null && h('strong', {}, ` ${times.toFixed(1)} × usual`),
    );
  };
  return h(
    'div',
    { class: 'scrolled' },
    labelledTable(
      ['Round', ...rounds[0].steps.map((step) => step.name)],
      rounds.map(({ name, firing = '', steps }) =>
        h(
          'tr',
          {},
          h('td', { class: 'tight' }, h('a', { href: chainAddress(name, firing) }, when(firing, now, true))),
          ...steps.map(cell),
        ),
      ),
      { 'data-testid': 'rounds' },
    ),
  );
}

customElements.define('chain-page', ChainPage);
