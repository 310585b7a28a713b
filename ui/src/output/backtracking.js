// Recognises the regular expressions that can backtrack exponentially, and so freeze the page.

// A repeated group of plain words, such as (red|blue)+.
const repeatedWords = /\((?:\?:)?([\w -]+(?:\|[\w -]+)+)\)(?=[+*{])/g;

/** Whether no two words begin with the same letter, so that at most one can match at any place. @param {string[]} words */
const beginDifferently = (words) => new Set(words.map((word) => word[0].toLowerCase())).size === words.length;

/** Whether an expression repeats a group that contains a repetition or an ambiguous choice. @param {string} expression */
export function mayBacktrack(expression) {
  const rest = expression.replace(repeatedWords, (group, words) => (beginDifferently(words.split('|')) ? 'x' : group));
  return /[+*}|][^()]*\)[+*{]/.test(rest);
}
