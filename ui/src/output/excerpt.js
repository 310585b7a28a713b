// Picks lines from a run's whole output while it is read, so that memory does not depend on its size.

/** @typedef {{number: number, text: string}} Numbered number: counts from 1; 0 for a note of the agent */

// Lines before and after each match.
const context = 2;
// What the agent writes in place of output that it does not have, with the number of lines if that is known.
const agentNote = /^\[\.\.\. (?=.*(?: left out: | are not kept| may be missing: ))(?:(\d+) lines? )?.* \.\.\.\]$/;

/**
 * Splits text into numbered lines. Lines that the agent did not keep count too.
 * @param {AsyncIterable<string>} chunks
 * @returns {AsyncGenerator<Numbered[]>}
 */
async function* numbered(chunks) {
  let [rest, number] = ['', 0];
  const line = (/** @type {string} */ text) => {
    const note = agentNote.exec(text);
    number += note ? Number(note[1] ?? 0) : 1;
    return { number: note ? 0 : number, text };
  };
  for await (const chunk of chunks) {
    const parts = chunk.split('\n');
    parts[0] = rest + parts[0];
    rest = parts.pop() ?? '';
    yield parts.map(line);
  }
  yield rest ? [line(rest)] : [];
}

/**
 * Counts the matching lines, and returns the first ones with the lines around them. Notes of the agent
 * are always returned, because they say what could not be searched. end is the number of the last line.
 * @param {AsyncIterable<string>} chunks
 * @param {(text: string) => boolean} matches
 * @param {number} limit about how many lines to return
 */
export async function excerpt(chunks, matches, limit) {
  /** @type {Numbered[][]} */
  const [lines, before] = [[], []];
  let [total, after, end] = [0, 0, 0];
  for await (const batch of numbered(chunks)) {
    for (const line of batch) {
      const match = line.number > 0 && matches(line.text);
      total += Number(match);
      end = Math.max(end, line.number);
      if (line.number === 0 && lines.length < 2 * limit) {
        lines.push(line);
        before.length = 0;
      } else if (lines.length < limit && (match || after > 0)) {
        lines.push(...before.splice(0), line);
        after = match ? context : after - 1;
      } else if (before.push(line) > context) {
        before.shift();
      }
    }
  }
  return { lines, total, end };
}
