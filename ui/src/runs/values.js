// Describes the values of a run. Everything is pure.

/** @import {Run, Step, Values} from '../api/types.js' */
import { embedded } from '../lib/text-direction.js';

/** @param {Record<string, string>} [values] */
const assignments = (values = {}) => Object.entries(values).map(([name, value]) => `${name}=${embedded(value)}`);

/**
 * The kinds of values that a run has, each with one line per value.
 * @param {Values} [values]
 * @returns {[label: string, text: string][]}
 */
export function valueLines({ set, unknown = [], received, output } = {}) {
  return Object.entries({
    Set: [...assignments(set), ...unknown.map((name) => `${name} (not recorded)`)],
    Received: assignments(received),
    Wrote: assignments(output),
  }).flatMap(([label, lines]) => (lines.length > 0 ? [[label, lines.join('\n')]] : []));
}

/**
 * The value that each parameter of a step has got or will get, and where it comes from.
 * @param {Step} step
 */
export function stepValues({ values = [], parameters = [] }) {
  return values.map(({ name, value, origin, secret }) => {
    const source = parameters.find((parameter) => parameter.name === name)?.from ?? 'an earlier step';
    const note = {
      set: 'set by a user',
      received: `from ${source}`,
      default: 'default',
      'source-default': `default of ${source}`,
      pending: `will come from ${source}`,
      unknown: 'not recorded',
    }[origin];
    if (origin === 'pending' || origin === 'unknown') {
      return `${name} (${note})`;
    }
    return secret ? `${name} (secret, ${note})` : `${name}=${embedded(value)} (${note})`;
  });
}

/** The notes of a run, except those that repeat its values. @param {Partial<Run>} run */
export function otherNotes({ notes = [], values }) {
  const repeated = Object.entries(values?.set ?? {}).map(([name, value]) => `started with ${name}=${value}`);
  return notes.filter((note) => !repeated.includes(note));
}
