// Lists the sections that contain all words of the query. This is a classic script and the
// index is part of the page, so that search also works from file:// URLs.
'use strict';

/** @typedef {{page: string, heading: string, href: string, text: string}} Section */

/** @type {Section[]} */
const sections = JSON.parse(document.getElementById('index')?.textContent ?? '[]');
const queryInput = /** @type {HTMLInputElement} */ (document.querySelector('[name=q]'));
const maxResults = 30;

/**
 * Ranks a section. Headings count more than text; 0 means that a word is missing.
 * @param {Section} section
 * @param {string[]} words in lower case
 */
function score(section, words) {
  return words.reduce((product, word) => {
    const count = (/** @type {string} */ text) => text.toLowerCase().split(word).length - 1;
    return product * (5 * count(section.heading) + count(section.page) + Math.log1p(count(section.text)));
  }, 1);
}

/**
 * Returns a link to a section, with the text around the first match.
 * @param {Section} section
 * @param {string[]} words in lower case
 */
function result({ page, heading, href, text }, words) {
  const link = document.createElement('a');
  link.href = href;
  link.textContent = page === heading ? page : `${page} › ${heading}`;

  const word = words.find((w) => text.toLowerCase().includes(w)) ?? '';
  const at = text.toLowerCase().indexOf(word);
  const from = text.lastIndexOf(' ', at - 50) + 1;
  const to = text.indexOf(' ', at + 120);
  const mark = document.createElement('mark');
  mark.textContent = text.slice(at, at + word.length);
  const excerpt = document.createElement('p');
  excerpt.append(
    from > 0 ? '… ' : '',
    text.slice(from, at),
    mark,
    text.slice(at + word.length, to),
    to > 0 ? ' …' : '',
  );

  const item = document.createElement('li');
  item.append(link, excerpt);
  return item;
}

function showResults() {
  const words = queryInput.value.toLowerCase().split(/\s+/).filter(Boolean);
  const found = sections
    .map((section) => ({ section, rank: score(section, words) }))
    .filter(({ rank }) => words.length > 0 && rank > 0)
    .sort((a, b) => b.rank - a.rank);
  const shown = found.slice(0, maxResults).map(({ section }) => result(section, words));
  const summary =
    found.length > 0 ? `Showing ${shown.length} of ${found.length}.` : `No results for “${queryInput.value}”.`;
  document.getElementById('count')?.replaceChildren(words.length > 0 ? summary : '');
  document.getElementById('results')?.replaceChildren(...shown);
}

queryInput.value = (new URLSearchParams(location.search).get('q') ?? '').slice(0, queryInput.maxLength);
queryInput.addEventListener('input', () => {
  showResults();
  history.replaceState(null, '', `?q=${encodeURIComponent(queryInput.value)}`);
});
showResults();
