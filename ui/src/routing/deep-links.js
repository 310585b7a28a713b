// Links to a view from outside. They name it in the query, because a proxy never sees a fragment and
// cannot return to it after a sign-in. They escape with ~ in place of %, because some sign-in
// services decode the address. agent/notifier/link.go writes the same form.

const parameter = 'open';

/**
 * The query that opens a view.
 * @param {string} hash the fragment of the view, with its #
 */
export function linkQuery(hash) {
  const escaped = hash.slice(1).replaceAll('~', '%7E').replaceAll('+', '%20');
  // The filters of a list are separated by &, which would end the parameter.
  return `?${parameter}=${escaped.replaceAll('%', '~').replaceAll('&', '~~')}`;
}

/**
 * The fragment of the view that a query opens, or ''.
 * @param {string} search
 */
export function linkedHash(search) {
  const escaped = new URLSearchParams(search).get(parameter);
  return escaped ? `#${escaped.replaceAll('~~', '&').replaceAll('~', '%').replaceAll('%7E', '~')}` : '';
}

/** @param {string} hash */
export const linkTo = (hash) => location.origin + location.pathname + linkQuery(hash);

/** Replaces the address of a link with that of its view. */
export function openLinkedView() {
  const hash = linkedHash(location.search);
  if (hash) {
    history.replaceState(null, '', location.pathname + hash);
  }
}

/** Requests the current view again. A proxy may show its login page first. */
export function reloadView() {
  if (location.hash === '' || location.hash === '#jobs') {
    location.reload(); // the filters of the job list are in the query
  } else {
    location.assign(linkTo(location.hash));
  }
}
