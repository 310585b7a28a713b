// Describes the values of a run. Everything is pure.

/** @import {Run, Values} from '../api/types.js' */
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

/** The notes of a run, except those that repeat its values. @param {Partial<Run>} run */
export function otherNotes({ notes = [], values }) {
  const repeated = Object.entries(values?.set ?? {}).map(([name, value]) => `started with ${name}=${value}`);
  return notes.filter((note) => !repeated.includes(note));
}
