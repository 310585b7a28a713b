// Arranges the steps of a chain in layers, so that every line joins two neighbouring layers. Everything is pure.

/**
 * A place in a layer. A box holds one step, or several steps that have the same dependencies and the same dependents.
 * A box without steps lets the line of an earlier box pass through the layer.
 * @template T
 * @typedef {object} Box
 * @property {T[]} steps
 * @property {Box<T>[]} sources the boxes of the previous layer from which a line leads here
 */

/** @typedef {{name: string, after?: string[]}} Node */

// Fewer parallel steps than this are drawn separately.
const minShared = 3;

/**
 * Divides the steps into the contents of the boxes.
 * @template {Node} T
 * @param {T[]} steps
 * @returns {T[][]}
 */
function share(steps) {
  /** @type {Map<string, string[]>} */
  const dependents = new Map(steps.map(({ name }) => [name, []]));
  for (const { name, after = [] } of steps) {
    after.forEach((source) => dependents.get(source)?.push(name));
  }
  /** @type {Map<string, T[]>} */
  const alike = new Map();
  for (const step of steps) {
    const key = JSON.stringify([step.after?.toSorted() ?? [], dependents.get(step.name)]);
    const same = alike.get(key) ?? [];
    same.push(step);
    alike.set(key, same);
  }
  return [...alike.values()].flatMap((same) => (same.length >= minShared ? [same] : same.map((step) => [step])));
}

/**
 * Puts each box near its sources, so that few lines cross.
 * @template T
 * @param {Box<T>[][]} layers
 */
function untangle(layers) {
  for (let depth = 1; depth < layers.length; depth++) {
    const places = new Map(layers[depth - 1].map((box, i) => [box, i]));
    const centre = (/** @type {Box<T>} */ { sources }) =>
      sources.reduce((sum, source) => sum + (places.get(source) ?? 0), 0) / sources.length;
    layers[depth].sort((a, b) => centre(a) - centre(b));
  }
}

/**
 * @template {Node} T
 * @param {T[]} steps in execution order
 * @returns {Box<T>[][]} the layers, beginning with the first jobs
 */
export function layOut(steps) {
  /** @type {Box<T>[][]} */
  const layers = [];
  /** By step: its layer, and its box followed by the boxes that its line passes. @type {Map<string, {depth: number, line: Box<T>[]}>} */
  const placed = new Map();

  const add = (/** @type {number} */ depth, /** @type {Box<T>} */ box) => {
    (layers[depth] ??= []).push(box);
    return box;
  };
  for (const content of share(steps)) {
    const before = [...new Set((content[0].after ?? []).flatMap((name) => placed.get(name) ?? []))];
    const depth = Math.max(0, ...before.map((source) => source.depth + 1));
    const sources = before.map(({ depth: start, line }) => {
      while (start + line.length < depth) {
        line.push(add(start + line.length, { steps: [], sources: line.slice(-1) }));
      }
      return line[depth - start - 1];
    });
    const place = { depth, line: [add(depth, { steps: content, sources })] };
    content.forEach(({ name }) => placed.set(name, place));
  }
  untangle(layers);
  return layers;
}
