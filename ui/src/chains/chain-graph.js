// Draws the steps of a chain with a line for each dependency. The layers run from left to right if they fit, and
// otherwise from top to bottom. If a layer does not fit either, the steps form a list that names their dependencies.

/** @import {Step} from '../api/types.js' */
/** @import {Box} from './graph-layout.js' */
import { h, svg } from '../lib/dom.js';
import { layOut } from './graph-layout.js';

// In rem: the width that a layer needs, with the gap to the next one.
const layerWidth = 14.5;
// In rem: the widths that a box and a passage need within a layer, with their gaps.
const [boxWidth, passageWidth] = [10.4, 1.6];
// In pixels.
const arrowSize = 5;

export class ChainGraph extends HTMLElement {
  #layers;
  /** @type {Map<Box<Step>, HTMLElement>} */
  #elements = new Map();
  #lines = svg('svg', { class: 'dependencies', 'aria-hidden': 'true' });
  #observer = new ResizeObserver(() => requestAnimationFrame(() => this.#draw()));

  /**
   * @param {Step[]} steps in execution order
   * @param {(step: Step) => HTMLElement} render must name the steps before it, for readers who cannot see the lines
   */
  constructor(steps, render) {
    super();
    this.#layers = layOut(steps);
    const element = (/** @type {Box<Step>} */ box) => {
      const shared = box.steps.length > 1;
      const made = h(
        'div',
        { class: box.steps.length === 0 ? 'passage' : shared ? 'box shared' : 'box' },
        shared && h('p', { class: 'dim' }, `${box.steps.length} steps in parallel`),
        ...box.steps.map(render),
      );
      this.#elements.set(box, made);
      return made;
    };
    this.append(
      this.#lines,
      h('ol', { 'aria-label': 'Stages' }, ...this.#layers.map((layer) => h('li', {}, ...layer.map(element)))),
    );
  }

  connectedCallback() {
    this.#draw();
    this.#observer.observe(this);
  }

  disconnectedCallback() {
    this.#observer.disconnect();
  }

  #draw() {
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
    const across = this.clientWidth >= this.#layers.length * layerWidth * rem;
    const widths = this.#layers.map((layer) =>
      layer.reduce((sum, { steps }) => sum + (steps.length > 0 ? boxWidth : passageWidth), 0),
    );
    this.classList.toggle('across', across);
    this.classList.toggle('stacked', !across && Math.max(...widths) * rem > this.clientWidth);
    const origin = this.#lines.getBoundingClientRect();
    /** Where a box begins and ends along the direction of the chain, and its middle in the other direction. */
    const extents = new Map(
      [...this.#elements].map(([box, element]) => {
        const { x, y, width, height } = element.getBoundingClientRect();
        const [left, top] = [x - origin.x, y - origin.y];
        const extent = across
          ? { start: left, end: left + width, middle: top + height / 2 }
          : { start: top, end: top + height, middle: left + width / 2 };
        return [box, extent];
      }),
    );
    const point = (/** @type {number} */ along, /** @type {number} */ aside) =>
      across ? `${along} ${aside}` : `${aside} ${along}`;

    const paths = [...extents].flatMap(([box, to]) =>
      box.sources
        .flatMap((source) => extents.get(source) ?? [])
        .map((from) => {
          const [half, neck] = [(from.end + to.start - arrowSize) / 2, to.start - arrowSize];
          const curve = `M${point(from.end, from.middle)}C${point(half, from.middle)} ${point(half, to.middle)} ${point(neck, to.middle)}`;
          const tip = point(to.start, to.middle);
          const arrow = `L${tip}M${point(neck, to.middle - arrowSize)}L${tip}L${point(neck, to.middle + arrowSize)}`;
          return svg('path', { d: curve + (box.steps.length > 0 ? arrow : `L${point(to.end, to.middle)}`) });
        }),
    );
    this.#lines.replaceChildren(...paths);
  }
}

customElements.define('chain-graph', ChainGraph);
