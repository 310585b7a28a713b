// The agent writes its explanations for a terminal. Every such text passes through this module before a page shows it.

import { when } from './format.js';

const instant = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\dZ/g;
// A remark in parentheses or a last clause that names an option, such as "(add -lost)" or ". If not, add -again".
const optionHint = / \([^()]* -[a-z][^()]*\)|[.;:] [^.;:(]*\b(?:add|omit) -[a-z][^.;:]*$/g;

/** Removes the hints about options of commands, and shows times in the reader's zone. @param {string} text @param {number} now */
export const forPage = (text, now) =>
  text.replace(optionHint, '').replace(instant, (at) => when(at.replace(' ', 'T'), now, true));
