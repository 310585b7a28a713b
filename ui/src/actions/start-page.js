// The form that starts a job with parameters on a chosen node.

/** @import {Job} from '../api/types.js' */
import { confirmStart } from './actions.js';
import { explainFailure } from './results.js';
import { split } from '../api/qualified-names.js';
import { valuesOfRun, wereSet } from './earlier-values.js';
import { ParameterFields } from './parameter-fields.js';
import { jobAddress, runAddress, segments, startAddress } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { h, isolated, redraw, replace, setText } from '../lib/dom.js';
import { commandText, listed, shellWord } from '../lib/format.js';
import { activeRuns } from '../health/job-health.js';
import { ownerOf } from '../cluster/host-work.js';
import { members } from '../cluster/members.js';
import { store } from '../state/store.js';
import { toast } from '../widgets/toasts.js';

/** @typedef {{value: string, label: string, note: string, disabled?: boolean}} Target value: as in the option -node */

/** The nodes that this agent can ask to start a job. @param {Job} job @returns {Target[]} */
function nodeTargets(job) {
  const { cluster } = store;
  return (cluster?.enabled && !cluster.lease ? members(cluster) : [])
    .map(({ name, status }) => {
      const obstacle = !['self', 'agreed', 'syncing', 'drifted'].includes(status)
        ? status
        : store.allows(job, name)
          ? ''
          : "does not match the job's nodes";
      const notes = [
        status === 'self' && 'this node',
        ...store.tags(name),
        activeRuns(job).some((run) => run.node === name) && 'running the job now',
      ];
      return {
        value: name,
        label: name,
        note: obstacle || notes.filter(Boolean).join(', '),
        disabled: obstacle !== '',
      };
    })
    .sort((a, b) => a.label.localeCompare(b.label));
}

/** @param {Job} job @returns {Target[]} */
function targets(job) {
  if (job.host) {
    return [{ value: job.host, label: job.host, note: 'the job belongs to this host' }];
  }
  const nodes = nodeTargets(job);
  return nodes.length === 0
    ? []
    : [
        store.everywhere(job)
          ? { value: 'all', label: 'All available nodes', note: '' }
          : {
              value: 'owner',
              label: 'The owning node',
              note: `currently ${ownerOf(job, store.cluster) || 'none'}`,
            },
        ...nodes,
      ];
}

class StartPage extends HTMLElement {
  /** @type {Job|undefined} */
  #job;
  /** null while the values of an earlier run are being loaded. @type {ParameterFields|null} */
  #values = new ParameterFields();
  /** The ID of the run whose values the form repeats, or ''. */
  #repeated = '';
  /** '' means this agent. */
  #node = '';
  #head = h('div');
  #forbidden = h(
    'p',
    { class: 'remark', hidden: true },
    'Starting this job needs a token with the scope "operate" for it.',
  );
  #fields = h('div', { class: 'fields' });
  #nodes = h('fieldset');
  #error = h('p', { class: 'is-failed', role: 'alert' });
  #send = h('button', { type: 'submit', class: 'primary', 'data-testid': 'start-submit' });
  #preview = h('div', { class: 'preview' });
  #body = h(
    'div',
    { class: 'halves' },
    h(
      'form',
      { oninput: () => this.#draw(), onsubmit: (/** @type {Event} */ event) => void this.#submit(event) },
      this.#fields,
      this.#nodes,
      h('div', {}, this.#send),
      this.#error,
    ),
    this.#preview,
  );
  /** Counts the visits: each starts with a new form. */
  #visit = 0;

  connectedCallback() {
    this.append(this.#head, this.#forbidden, this.#body);
    store.on('jobs', () => this.#draw());
    store.on('cluster', () => this.#draw());
    store.on('access', () => this.#draw());
    document.addEventListener('route', () => void this.#begin());
  }

  /** Resets the form. If the address names a run, the form begins with the values of that run. */
  async #begin() {
    const [view, name = '', run] = segments();
    const visit = ++this.#visit;
    [this.#values, this.#repeated, this.#node] = [new ParameterFields(), '', ''];
    setText(this.#error, '');
    if (view === 'start' && run) {
      this.#values = null;
      this.#draw();
      const earlier = await valuesOfRun(name, run);
      if (visit !== this.#visit) {
        return;
      }
      [this.#values, this.#repeated] = [new ParameterFields(earlier), wereSet(earlier) ? run : ''];
    }
    this.#draw();
  }

  /** Names and values to send. */
  #changed() {
    return this.#job && this.#values ? this.#values.chosen(this.#values.parametersOf(this.#job)) : [];
  }

  #draw() {
    const [view, name = ''] = segments();
    if (view !== 'start') {
      return;
    }
    const job = (this.#job = store.entries.get(name)?.job);
    const lead = job
      ? "Starts one extra run with today's date. The schedule does not change."
      : store.loaded && !store.omits(name)
        ? 'There is no such job.'
        : 'Loading …';
    redraw(this.#head, [name, lead, this.#repeated], () => [
      h(
        'nav',
        { class: 'crumbs', 'aria-label': 'Breadcrumb' },
        h('a', { href: '#jobs' }, 'Jobs'),
        ' / ',
        h('a', { href: jobAddress(name) }, isolated(name)),
        ' / Start',
      ),
      h('h1', {}, 'Start ', isolated(name)),
      h('p', { class: 'lead' }, lead),
      this.#repeated !== '' &&
        h(
          'p',
          { class: 'remark' },
          'The form has the values of ',
          h('a', { href: runAddress(name, this.#repeated) }, 'an earlier run'),
          '. ',
          h('a', { href: startAddress(name) }, 'Use the defaults'),
        ),
    ]);
    const values = this.#values;
    this.#body.hidden = !job || !values || !store.mayOperateOn(name);
    this.#forbidden.hidden = !job || store.mayOperateOn(name);
    if (!job || !values) {
      return;
    }
    const parameters = values.parametersOf(job);
    redraw(this.#fields, [this.#visit, parameters], () => parameters.map((parameter) => values.field(parameter)));
    this.#drawNodes(job);
    const words = [
      ...(this.#node ? ['-node', this.#node] : []),
      ...values.options(parameters),
      '-wait',
      ...(name.startsWith('-') ? ['--'] : []),
      split(name).name,
    ];
    const script = [...parameters.map((p) => `${p.name}=${shellWord(values.value(p))}`), commandText(job)].join('\n');
    redraw(this.#preview, [words, script], () => [
      h('h2', {}, 'What will run'),
      h('code', { class: 'command' }, script),
      parameters.length > 0 &&
        h('p', { class: 'dim' }, 'The values are passed as environment variables, never as command text.'),
      h('h2', {}, 'On the command line'),
      h('code', { class: 'command' }, `yacron2 run ${words.map(shellWord).join(' ')}`),
    ]);
  }

  /** @param {Job} job */
  #drawNodes(job) {
    const list = targets(job);
    this.#nodes.hidden = list.length === 0;
    if (list.length > 0) {
      this.#node ||= store.everywhere(job) && store.allows(job, store.node) ? store.node : list[0].value;
    }
    redraw(this.#nodes, [this.#visit, list], () => [
      h('legend', {}, 'Node'),
      ...list.map(({ value, label, note, disabled }) =>
        h(
          'label',
          { class: 'check' },
          h('input', {
            type: 'radio',
            name: 'node',
            id: `node-${value}`,
            value,
            disabled,
            checked: value === this.#node,
            oninput: () => {
              this.#node = value;
            },
          }),
          isolated(label),
          isolated(note, 'dim'),
        ),
      ),
    ]);
    setText(
      this.#send,
      `Start on ${this.#node === 'owner' ? 'the owning node' : this.#node === 'all' ? 'all nodes' : this.#node || 'this node'}`,
    );
  }

  /** @param {Event} event */
  async #submit(event) {
    event.preventDefault();
    const [job, visit] = [this.#job, this.#visit];
    this.#send.disabled = true;
    if (!job || !(await confirmStart(job, this.#node || store.node))) {
      this.#send.disabled = false;
      return;
    }
    const nodes =
      this.#node === 'all'
        ? nodeTargets(job)
            .filter((node) => !node.disabled)
            .map((node) => node.value)
        : [this.#node];
    const results = await Promise.allSettled(
      nodes.map((node) => api.start(job.name, node, Object.fromEntries(this.#changed()))),
    );
    await store.touch(job.name);
    this.#send.disabled = false;
    const errors = results.flatMap((result, i) =>
      result.status === 'rejected'
        ? `${nodes.length > 1 ? `${nodes[i]}: ` : ''}${explainFailure('Not started', result.reason)}`
        : [],
    );
    const [first] = results;
    if (errors.length > 0 || first?.status !== 'fulfilled') {
      const started = nodes.filter((_, i) => results[i].status === 'fulfilled');
      replace(
        this.#error,
        isolated(
          `${started.length > 0 ? `Started on ${listed(started)}. ` : ''}${errors.join('; ') || 'Not started: no node is available'}`,
        ),
      );
      return;
    }
    toast(`${job.name}: ${first.value.reason ?? 'started'}`, 'good');
    if (visit === this.#visit) {
      location.hash = jobAddress(job.name);
    }
  }
}

customElements.define('start-page', StartPage);
