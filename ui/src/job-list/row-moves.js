// Tracks which rows of a list have moved recently.

export class RowMoves {
  /** @type {Map<string, number>} when each row last moved */
  #moved = new Map();
  #newest = -Infinity;

  /** @param {number} lasts how long a move is remembered */
  constructor(lasts) {
    this.lasts = lasts;
  }

  /**
   * Records the rows whose position has changed. Recent earlier moves are kept.
   * @param {string[]} before
   * @param {string[]} after
   * @param {number} now
   */
  arranged(before, after, now) {
    if (now - this.#newest >= this.lasts) {
      this.#moved.clear();
    }
    after.forEach((name, i) => {
      if (before[i] !== name) {
        this.#moved.set(name, now);
        this.#newest = now;
      }
    });
  }

  /** When a row last moved, or -Infinity if not recently. @param {string} name */
  movedAt(name) {
    return this.#moved.get(name) ?? -Infinity;
  }
}
