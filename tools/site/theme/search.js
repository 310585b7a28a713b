// Lists the sections that contain all words of the query. This is a classic script and the
// index is part of the page, so that search also works from file:// URLs.
'use strict';

/** @typedef {{page: string, heading: string, href: string, text: string, keywords: string}} Section */

/** @type {Section[]} */
const sections = JSON.parse(document.getElementById('index')?.textContent ?? '[]');
const queryInput = /** @type {HTMLInputElement} */ (document.querySelector('[name=q]'));
const maxResults = 30;
const ignoredWords = new Set(['a', 'an', 'the', 'my', 'i', 'how', 'do', 'to']);

/**
 * Splits a text into words. Case, underscores and a final "s" make no difference, so "lost_after" finds "lostAfter".
 * @param {string} text
 */
function wordsOf(text) {
  const words = text
    .toLowerCase()
    .replaceAll('_', '')
    .split(/[^\p{L}\p{N}]+/u);
  return words.filter((word) => word !== '' && !ignoredWords.has(word)).map((word) => word.replace(/(?<=...)s$/, ''));
}

const entries = sections.map((section) => ({
  section,
  keywords: wordsOf(section.keywords),
  heading: wordsOf(section.heading),
  page: wordsOf(section.page),
  text: wordsOf(section.text),
}));

/**
 * Ranks a section. Keywords count more than the heading, and the heading more than the text; 0 means that a word is missing.
 * @param {(typeof entries)[number]} entry
 * @param {string[]} words
 * @param {(word: string, wanted: string) => boolean} matches
 */
function score({ keywords, heading, page, text }, words, matches) {
  return words.reduce((product, wanted) => {
    const count = (/** @type {string[]} */ list) => list.filter((word) => matches(word, wanted)).length;
    return product * (20 * Math.sign(count(keywords)) + 5 * count(heading) + count(page) + Math.log1p(count(text)));
  }, 1);
}

/**
 * Returns the sections with all words, best first. Parts of words count only if the whole words occur nowhere.
 * @param {string[]} words
 */
function search(words) {
  const ranked = (/** @type {(word: string, wanted: string) => boolean} */ matches) =>
    entries
      .map((entry) => ({ section: entry.section, rank: score(entry, words, matches) }))
      .filter(({ rank }) => rank > 0)
      .sort((a, b) => b.rank - a.rank);
  const whole = ranked((word, wanted) => word === wanted);
  return whole.length > 0 ? whole : ranked((word, wanted) => word.includes(wanted));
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
  const words = wordsOf(queryInput.value);
  const found = words.length > 0 ? search(words) : [];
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
