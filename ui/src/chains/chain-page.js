// One round of a chain with its actions, and a table of the rounds before it.

/** @import {Chain, Step} from '../api/types.js' */
import { chainAddress, jobAddress, segments } from '../routing/fragments.js';
import { plain } from '../output/ansi.js';
import * as api from '../api/client.js';
import { isPolling, needsApproval, pollingWords, roundWords, stepLook, stepState, stopped } from './chains.js';
import { askRetry, runChain } from './round-dialogs.js';
import { ChainGraph } from './chain-graph.js';
import { decisionButtons } from './decision-buttons.js';
import { actionButton, button, h, isolated, labelledTable, redraw } from '../lib/dom.js';
import { duration, errorText, when } from '../lib/format.js';
import { unusual, usual } from '../health/job-health.js';
import { explanation } from '../health/status-text.js';
import { mark } from '../health/status-icons.js';
import { otherNotes, stepValues, valueLines } from '../runs/values.js';
import { store } from '../state/store.js';

// Each earlier round costs a request.
const earlierRounds = 5;

class ChainPage extends HTMLElement {
  /** The address to which the content belongs. */
  #address = '';
  /** The selected round, then earlier ones. @type {Chain[]} */
  #rounds = [];
  #error = '';
  #outdated = false;
  #loading = false;

  connectedCallback() {
    store.on('jobs', (changed) => {
      this.#outdated ||= !changed || this.#rounds[0]?.steps.some((step) => changed.has(step.name));
    });
    // A step can change its state without an event, for example when its node stops responding.
    store.on('cluster', () => {
      this.#outdated = true;
    });
    store.on('tick', () => void this.#update());
    document.addEventListener('route', () => void this.#update());
  }

  async #update() {
    const [view, name = '', round = ''] = segments();
    if (view !== 'chain') {
      return;
    }
    const address = location.hash;
    if (this.#address !== address) {
      [this.#address, this.#rounds, this.#error, this.#outdated] = [address, [], '', true];
    }
    this.#draw();
    if (!this.#outdated || this.#loading) {
      return;
    }
    [this.#outdated, this.#loading] = [false, true];
    try {
      const chain = await api.chain(name, round);
      const before = chain.rounds
        .filter((at) => Date.parse(at) < Date.parse(chain.firing ?? ''))
        .slice(0, earlierRounds);
      const earlier = await Promise.all(before.map((at) => api.chain(name, at)));
      if (this.#address === address) {
        [this.#rounds, this.#error] = [[chain, ...earlier], ''];
      }
    } catch (error) {
      this.#error =
        error instanceof api.APIError && error.status === 404
          ? 'There is no such chain.'
          : `Could not load the chain: ${errorText(error)}.`;
    }
    this.#loading = false;
    this.#draw();
  }

  #draw() {
    const [chain, ...earlier] = this.#rounds;
    const now = store.now();
    const jobs = chain?.steps
      .map(({ name }) => store.entries.get(name)?.job)
      .map((job) => [job?.running_on, job?.last_error, job?.last_run]);
    redraw(this, [this.#rounds, this.#error, jobs, new Date(now).getDate()], () => {
      if (!chain) {
        return [h('h1', {}, this.#error || 'Loading …')];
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
        h('p', { class: 'lead' }, isolated(this.#error || lead)),
        ...otherApprovals(chain, now),
        h(
          'div',
          { class: 'acts' },
          // This button comes first, so that it never takes the place of one that disappears.
          actionButton('Run the chain', () => void runChain(chain), {
            id: 'run-chain',
            class: 'operates',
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
function mainButtons(chain) {
  const failed = chain.steps.find((step) => stopped(step) && !step.approval);
  if (failed) {
    return [
      button(`Retry from ${failed.name}`, () => askRetry(chain, [failed.name]), {
        id: 'retry-round',
        class: 'primary operates',
      }),
    ];
  }
  const undecided = chain.steps.find(needsApproval);
  return undecided ? decisionButtons(undecided.name, chain.firing ?? '') : [];
}

/** The approvals that other rounds wait for. @param {Chain} chain @param {number} now */
function otherApprovals({ name, firing, steps }, now) {
  return steps.flatMap((step) => {
    const round = step.awaiting?.find((at) => at !== firing);
    if (!round) {
      return [];
    }
    const link = h('a', { href: chainAddress(name, round) }, `round of ${when(round, now, true)}`);
    const text = h('span', {}, 'The ', link, ' needs approval at ', isolated(step.name), '.');
    return h('p', { class: 'remark acts' }, text, ...decisionButtons(step.name, round, 'small'));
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
  const mayRetry = !step.approval && (stopped(step) || state === 'succeeded');
  return h(
    'div',
    {
      class: `step${stopped(step) ? ' stopped' : needsApproval(step) ? ' undecided' : ''}`,
      'data-testid': 'step',
      'data-job': name,
      'data-state': state,
    },
    h('a', { href: jobAddress(name, shown ? `run/${shown.run_id}` : '') }, mark(stepLook(step), true), isolated(name)),
    after?.length ? h('p', { class: 'visually-hidden' }, 'after ', isolated(after.join(', '))) : null,
    h(
      'p',
      {},
      stepState(step),
      !running && !isPolling(step) && run?.duration ? ` in ${duration(run.duration)}` : '',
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
      ...(needsApproval(step) ? decisionButtons(name, chain.firing ?? '') : []),
      mayRetry &&
        button(stopped(step) ? 'Retry from here' : 'Repeat', () => askRetry(chain, [name]), {
          class: `operates ${stopped(step) ? 'primary' : 'plain small'}`,
          'aria-label': `${stopped(step) ? 'Retry' : 'Repeat'} from here: ${name}`,
        }),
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
