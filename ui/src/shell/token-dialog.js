// Asks for the API token. It is stored per tab and sent only to the agent that served the page.

import { setToken, token } from '../api/client.js';
import { open } from '../widgets/dialog.js';
import { button, expireDrawings, h } from '../lib/dom.js';
import { store } from '../state/store.js';

/** @type {HTMLDialogElement|null} */
let shown = null;

/**
 * Loads the page again with a different token. That discards all data and requests of the previous token, and keeps
 * the address.
 * @param {string} value '' for none
 */
function changeToken(value) {
  setToken(value);
  document.body.hidden = true;
  location.reload();
}

/** Opens the dialog, once. A user of a proxy has no token. */
export function askToken() {
  if (shown?.open || store.user || store.signedOut) {
    return;
  }
  const refused = store.link === 'locked' && token() !== '';
  const input = h('input', {
    type: 'password',
    autocomplete: 'off',
    spellcheck: 'false',
    autofocus: true,
    'data-testid': 'token-input',
  });
  shown = open(
    'API token',
    'token-dialog',
    [
      h(
        'p',
        { class: 'dim' },
        store.link === 'locked'
          ? 'This agent requires a token from its configuration (web.tokens or web.authToken).'
          : 'The token is sent with every request and kept until you close this tab.',
      ),
      refused ? h('p', { class: 'error', role: 'alert' }, 'The agent rejected the token.') : null,
      h('label', {}, 'Token', input),
      token() ? button('Forget the token', () => changeToken('')) : null,
    ],
    'Use token',
    () => {
      changeToken(input.value.trim());
      return true;
    },
  );
}

/** Opens the dialog whenever the agent requires a token, and hides the actions that the token does not allow. */
export function startTokens() {
  let allowed = '';
  store.on('access', () => {
    if (allowed !== JSON.stringify([store.access, store.trouble.access])) {
      allowed = JSON.stringify([store.access, store.trouble.access]);
      expireDrawings();
    }
    document.body.classList.toggle('may-operate', store.may('operate'));
    document.body.classList.toggle('may-approve', store.may('approve'));
  });
  // A request that fails late must not reopen a dialog that the user has closed.
  let wasLocked = false;
  store.on('link', () => {
    if (store.link === 'locked' && store.loaded && token() !== '' && !store.signedOut) {
      changeToken(''); // The token was revoked, so its data must not stay on the screen.
    } else if (store.link === 'locked' && !wasLocked && !store.localOnly) {
      askToken();
    }
    wasLocked = store.link === 'locked';
  });
  document.addEventListener('locked', () => askToken());
}
