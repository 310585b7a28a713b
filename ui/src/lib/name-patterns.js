// Patterns for the names of jobs and nodes. Everything is pure.

/** Matches like the agent: each * stands for any text. @param {string} pattern @param {string} name */
export function matches(pattern, name) {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined || !name.startsWith(first)) {
    return pattern === name;
  }
  let at = first.length;
  for (const part of rest) {
    const found = name.indexOf(part, at);
    if (found < 0) {
      return false;
    }
    at = found + part.length;
  }
  return name.length - at >= last.length && name.endsWith(last);
}

/** @typedef {{match?: string, labels?: Record<string, string>}} Target the jobs of a pause or a silence */

/** The labels of a target in the form KEY=VALUE. @param {Target} target */
export const labelPairs = ({ labels = {} }) => Object.entries(labels).map((pair) => pair.join('='));

/** The pattern of a target with its labels. It is "*" only for all jobs. @param {Target} target */
export const targetText = (target) =>
  (target.match ?? '') + (target.labels ? ` with ${labelPairs(target).join(', ')}` : '');

/** Whether a target covers a job. @param {Target} target @param {string} name @param {Record<string, string>} [own] its labels */
export const selects = ({ match = '', labels = {} }, name, own = {}) =>
  matches(match, name) && Object.entries(labels).every(([key, value]) => own[key] === value);

/**
 * Whether the key nodes of a job allows a node.
 * @param {string[]} nodes names and tags; "+" combines, "!" excludes
 * @param {string[]} labels the name and the tags of the node
 */
export function allows(nodes, labels) {
  const has = (/** @type {string} */ term) =>
    labels.includes(term) || term.split('+').every((part) => labels.includes(part));
  const wanted = nodes.filter((term) => !term.startsWith('!'));
  const excluded = nodes.some((term) => term.startsWith('!') && has(term.slice(1)));
  return !excluded && (wanted.length === 0 || wanted.some(has));
}
