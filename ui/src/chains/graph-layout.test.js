import assert from 'node:assert/strict';
import { test } from 'node:test';

import { layOut } from './graph-layout.js';

/** Reads steps such as "a b:a c:a,b". */
const parse = (text) =>
  text.split(' ').map((word) => {
    const [name, after] = word.split(':');
    return { name, after: after?.split(',') };
  });

const drawing = (layers) =>
  layers.map((layer) => layer.map(({ steps }) => steps.map(({ name }) => name).join('+') || '|').join(' '));

/** The steps that a reader reaches by following the lines backwards from a box. */
const reached = (box) => box.sources.flatMap((source) => (source.steps.length > 0 ? source.steps : reached(source)));

for (const [shape, text, want] of [
  ['a diamond', 'a b:a c:a d:b,c', ['a', 'b c', 'd']],
  ['two first jobs', 'a b c:a,b', ['a b', 'c']],
  ['a fan', 'a b:a c:a d:a e:b,c,d', ['a', 'b+c+d', 'e']],
  ['a fan with an odd step', 'a b:a c:a d:a e:b,c', ['a', 'b c d', 'e']],
  ['a shortcut', 'a b:a c:b d:a,c', ['a', 'b |', 'c |', 'd']],
  ['two branches', 'a b c:b d:a e:c,d', ['a b', 'd c', 'e']],
  ['a step whose source is hidden', 'b:secret c:b', ['b', 'c']],
]) {
  test(`the layers of ${shape}`, () => assert.deepEqual(drawing(layOut(parse(text))), want));
}

test('every chain of five steps is drawn with exactly its dependencies', () => {
  const names = [...'abcde'];
  for (let edges = 0; edges < 2 ** 10; edges++) {
    let bit = 0;
    const steps = names.map((name, i) => ({ name, after: names.slice(0, i).filter(() => (edges >> bit++) & 1) }));
    const layers = layOut(steps);
    const drawn = layers.flat().flatMap((box) =>
      box.steps.map(({ name }) => ({
        name,
        after: reached(box)
          .map((step) => step.name)
          .sort(),
      })),
    );
    assert.deepEqual(
      drawn.sort((a, b) => a.name.localeCompare(b.name)),
      steps,
    );
    const joinsNeighbours = (layer, i) => layer.flatMap((box) => box.sources).every((s) => layers[i - 1].includes(s));
    assert.ok(layers.every(joinsNeighbours), 'no line should skip a layer');
  }
});
