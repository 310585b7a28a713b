// Highlights search matches with the CSS Custom Highlight API, which leaves the DOM unchanged.

// Painting more ranges would be slow.
const limit = 2000;
// How many characters of a text node are searched.
const longest = 2000;

/**
 * @param {Element[]} lines
 * @param {RegExp|null} [pattern] with the flag g
 */
export function highlight(lines, pattern = null) {
  if (!('highlights' in CSS)) {
    return; // matching lines are still marked
  }
  if (!pattern) {
    CSS.highlights.delete('found');
    return;
  }
  /** @type {Range[]} */
  const ranges = [];
  for (const line of lines) {
    const walker = document.createTreeWalker(line, NodeFilter.SHOW_TEXT);
    for (let node = walker.nextNode(); node; node = walker.nextNode()) {
      for (const match of (node.nodeValue ?? '').slice(0, longest).matchAll(pattern)) {
        if (match[0] === '' || ranges.length >= limit) {
          break;
        }
        const range = new Range();
        range.setStart(node, match.index);
        range.setEnd(node, match.index + match[0].length);
        ranges.push(range);
      }
    }
  }
  CSS.highlights.set('found', new Highlight(...ranges));
}
