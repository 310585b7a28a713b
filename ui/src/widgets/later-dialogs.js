// Opens the dialogs of on-demand.js. Only app.js may import that module, so an event carries the request.

/** @param {'tail'|'bulk'} dialog @param {string[]} jobs their names */
export const openLater = (dialog, jobs) =>
  document.dispatchEvent(new CustomEvent('open-dialog', { detail: { dialog, jobs } }));
