// The form fields for the parameters of a job.

/** @import {Job, Parameter, Values} from '../api/types.js' */
import { allNames } from './earlier-values.js';
import { h, isolated } from '../lib/dom.js';

export class ParameterFields {
  #earlier;
  #inRound;
  /** @type {Map<string, string>} */
  #typed = new Map();

  /**
   * @param {Values} [earlier] the values of the run that is repeated
   * @param {boolean} [inRound] whether earlier jobs can supply values
   */
  constructor(earlier = {}, inRound = false) {
    this.#earlier = { set: new Map(Object.entries(earlier.set ?? {})), unknown: earlier.unknown ?? [] };
    this.#inRound = inRound;
  }

  /** A host does not share the parameters of its own jobs, so the earlier run has to name them. @param {Job} job */
  parametersOf(job) {
    const names = job.remote ? [...this.#earlier.set.keys(), ...this.#earlier.unknown] : [];
    /** @type {Parameter[]} */
    const named = names.filter((name) => name !== allNames).map((name) => ({ name, default: '' }));
    return job.parameters ?? named;
  }

  /** @param {Parameter} parameter */
  #isReceived({ from }) {
    return this.#inRound && from !== undefined;
  }

  /** @param {Parameter} parameter */
  #isUnknown(parameter) {
    const { set, unknown } = this.#earlier;
    const mayHaveBeenSet = unknown.includes(allNames) && !set.has(parameter.name) && !this.#isReceived(parameter);
    return unknown.includes(parameter.name) || mayHaveBeenSet;
  }

  /** Whether the default must not take the place of a value. @param {Parameter} parameter */
  #needsValue(parameter) {
    return this.#isUnknown(parameter) || (parameter.required === true && !this.#isReceived(parameter));
  }

  /** The content of a field that leaves its parameter alone. @param {Parameter} parameter */
  #unset(parameter) {
    return this.#needsValue(parameter) || this.#isReceived(parameter) ? '' : parameter.default;
  }

  /** @param {Parameter} parameter */
  value(parameter) {
    return this.#typed.get(parameter.name) ?? this.#earlier.set.get(parameter.name) ?? this.#unset(parameter);
  }

  /**
   * The values that a start has to send.
   * @param {Parameter[]} parameters
   * @returns {[name: string, value: string][]}
   */
  chosen(parameters) {
    return parameters
      .filter((p) => this.#needsValue(p) || this.#earlier.set.has(p.name) || this.value(p) !== this.#unset(p))
      .map((p) => [p.name, this.value(p)]);
  }

  /**
   * The options -set for the same start. An option without its value makes the command ask for that value.
   * @param {Parameter[]} parameters
   */
  options(parameters) {
    const lacking = parameters.filter((p) => this.#needsValue(p) && this.value(p) === '').map((p) => p.name);
    return this.chosen(parameters).flatMap(([name, value]) => [
      '-set',
      lacking.includes(name) ? name : `${name}=${value}`,
    ]);
  }

  /** The agent checks the pattern: its syntax differs from that of browsers. @param {Parameter} parameter */
  field(parameter) {
    const { name, description, pattern, values } = parameter;
    const choices = values && new Set([this.#unset(parameter), ...values]);
    const input = choices
      ? h('select', {}, ...[...choices].map((value) => h('option', { value }, value)))
      : h('input', { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' });
    input.id = `parameter-${name}`;
    input.value = this.value(parameter);
    const mayHaveBeenEmpty = !parameter.required && parameter.default === '' && !this.#earlier.unknown.includes(name);
    input.required = this.#needsValue(parameter) && !mayHaveBeenEmpty;
    input.addEventListener('input', () => this.#typed.set(name, input.value));
    return h(
      'label',
      {},
      h('span', {}, isolated(description ?? ''), ' ', h('code', { class: description && 'dim' }, name)),
      input,
      h(
        'span',
        { class: 'dim' },
        isolated(this.#hint(parameter)),
        pattern && ' Must match ',
        pattern && h('code', {}, pattern),
      ),
    );
  }

  /** @param {Parameter} parameter */
  #hint(parameter) {
    if (this.#isUnknown(parameter)) {
      return 'The earlier value is secret or no longer known. Enter it again.';
    }
    if (this.#isReceived(parameter) && !this.#earlier.set.has(parameter.name)) {
      return `Optional. Without a value, it comes from ${parameter.from}.`;
    }
    return parameter.required ? 'Required.' : 'Optional.';
  }
}
