// The secret of "yacron2 dashboard". That command's link leads here with the secret in the query. The page keeps it out
// of its address, so that no link contains it. All tabs share it, because nobody can type it into a new tab.

const key = 'yacron2.dashboardSecret';
const parameter = 'secret';

/** The secret, or '' if an agent serves the page. */
export const dashboardSecret = () => localStorage.getItem(key) ?? '';

/** Moves the secret from the address to the browser's storage. */
export function takeDashboardSecret() {
  const address = new URL(location.href);
  const secret = address.searchParams.get(parameter);
  if (secret) {
    localStorage.setItem(key, encodeURIComponent(secret)); // Any other character could make a header invalid.
    address.searchParams.delete(parameter);
    history.replaceState(null, '', address);
  }
}
