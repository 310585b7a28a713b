// Lists the values that the steps of a round have got or will get.

/** @import {Step} from '../api/types.js' */
import { h, isolated } from '../lib/dom.js';
import { stepValues } from '../runs/values.js';

/** A heading and a list, or nothing if no step has a parameter. @param {Step[]} steps */
export function roundValues(steps) {
  const pairs = steps
    .filter((step) => step.values)
    .flatMap((step) => [h('dt', {}, isolated(step.name)), h('dd', {}, isolated(stepValues(step).join('\n')))]);
  return pairs.length > 0
    ? [h('h2', {}, 'Values in this round'), h('dl', { class: 'pairs', 'data-testid': 'round-values' }, ...pairs)]
    : [];
}
