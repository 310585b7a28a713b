// Starts the page: views, addresses and keys.

import './shell/alert-bar.js';
import './cluster/cluster-panel.js';
import './cluster/recent-events.js';
import './output/log-view.js';
import * as actions from './actions/actions.js';
import { extraRun, offersFor } from './actions/offers.js';
import { perform } from './actions/perform.js';
import { jobAddress, segments } from './routing/fragments.js';
import { toast } from './widgets/toasts.js';
import { button, expireDrawings, find, h, replace } from './lib/dom.js';
import { commandText } from './lib/format.js';
import { HeaderBar } from './shell/header-bar.js';
import { openHelp } from './shell/shortcuts-dialog.js';
import { JobList } from './job-list/job-list.js';
import { JobPage, partNamed } from './job-page/job-page.js';
import { startKeys } from './shell/shortcuts.js';
import { takeDashboardSecret } from './api/dashboard-secret.js';
import { startTakingTurns } from './api/stream-turn.js';
import { openLinkedView, reloadView } from './routing/deep-links.js';
import { startNotices } from './shell/desktop-notifications.js';
import { pref, setPref } from './state/preferences.js';
import { askSilence } from './actions/silences.js';
import { store } from './state/store.js';
import { startTheme, themes } from './shell/theme.js';
import { startTokens } from './shell/token-dialog.js';
import { closeWallboard, openWallboard } from './health/wallboard.js';
import { presentName, split } from './api/qualified-names.js';

/** The views by their addresses, and the elements that show them. @type {Record<string, string>} */
const views = {
  jobs: 'job-list',
  job: 'job-page',
  start: 'start-page',
  chains: 'chain-list',
  chain: 'chain-page',
  runs: 'runs-page',
  nodes: 'cluster-panel',
  upcoming: 'upcoming-page',
  pause: 'maintenance-page',
  actions: 'action-list',
};
let view = '';
// The fragment to return to when an overlay closes, and the scroll position of the job list.
let [below, scrolled] = ['', 0];

takeDashboardSecret();
openLinkedView();
startTheme();

const header = find(document, 'header-bar', HeaderBar);
const list = find(document, 'job-list', JobList);
const page = find(document, 'job-page', JobPage);

/** @param {string} hash */
function go(hash) {
  if (location.hash !== hash) {
    history.pushState(null, '', location.pathname + location.search + hash);
  }
  route();
}

/** Replaces the former name of a job in the address, and reports whether there was one. */
function followRename() {
  const [what, name = ''] = segments();
  const isRenamed = ['job', 'start', 'chain', 'pause'].includes(what) && presentName(name) !== name;
  if (isRenamed) {
    const parts = location.hash.split('/').with(1, encodeURIComponent(presentName(name)));
    history.replaceState(history.state, '', location.pathname + location.search + parts.join('/'));
  }
  return isRenamed;
}

/** Shows the view that the URL fragment selects. */
function route() {
  followRename();
  const [what = '', name = '', part = '', run = ''] = segments();
  store.want('page', { host: split(name).host });
  const over = what === 'tv' ? openWallboard : what === 'sandbox' ? openSandbox : null;
  if (over) {
    over(() => segments()[0] === what && go(below || '#jobs')); // unless the user has already navigated
    show(view || 'jobs');
    return;
  }
  closeWallboard();
  below = location.hash;
  if (what === 'job' && name) {
    const other = page.job !== name;
    list.chosen = name;
    show('job');
    page.show(name, part === 'run' ? run : '', partNamed(part));
    page.querySelectorAll('.main > :not(:defined, [hidden])').forEach(loadCode);
    if (other) {
      page.focusName();
    }
    return;
  }
  show(Object.hasOwn(views, what) && what !== 'job' ? what : 'jobs');
  // Shortcuts use pushState, which fires no hashchange.
  document.dispatchEvent(new Event('route'));
}

/** Loads the code of a dialog, and opens it. @param {(loaded: typeof import('./on-demand.js')) => void} open */
function loadDialog(open) {
  import('./on-demand.js').then(
    (loaded) => store.link !== 'locked' && open(loaded), // it must not cover the token dialog
    () => toast('The dialog could not be loaded. The agent may be down, or it may have been upgraded.', 'bad'),
  );
}

/** @param {() => void} closed */
const openSandbox = (closed) => loadDialog((loaded) => loaded.openSandbox(closed));

/** Loads the code of a view or a tab if necessary, and returns its element. @param {Element} element */
function loadCode(element) {
  const loaded = () => document.dispatchEvent(new Event('route'));
  const failed = () =>
    replace(
      element,
      h('h1', {}, 'This view could not be loaded'),
      h('p', { class: 'lead' }, 'The agent may be down, or it may have been upgraded. ', button('Reload', reloadView)),
    );
  if (!customElements.get(element.localName)) {
    import('./on-demand.js').then(loaded, failed);
  }
  return element;
}

/** @param {string} next */
function show(next) {
  if (view === next) {
    return;
  }
  if (view === 'jobs') {
    scrolled = scrollY;
  }
  const before = view;
  view = next;
  const main = find(document, 'main', HTMLElement);
  // A view is created at its first visit, so that unused views cost nothing.
  const shown = main.querySelector(views[view]) ?? main.appendChild(loadCode(document.createElement(views[view])));
  header.current({ job: 'jobs', start: 'jobs', chain: 'chains' }[view] ?? view);
  document.body.dataset['view'] = view;
  for (const element of main.children) {
    element.toggleAttribute('hidden', element !== shown);
  }
  if (view !== 'job') {
    page.show('', '', 'output');
  }
  if (view === 'jobs') {
    list.measure();
    scrollTo(0, scrolled);
    if (before === 'job') {
      list.focusRow();
    }
  } else {
    scrollTo(0, 0);
  }
}

/** The job that shortcuts act on: the open or the selected one. */
const subject = () => (view === 'job' ? page.job : view === 'jobs' ? list.chosen : '');

/** @param {(name: string) => void} what */
const onSubject = (what) => () => {
  const name = subject();
  if (store.entries.has(name)) {
    what(name);
  }
};

/** @param {(name: string) => void} what */
const operate = (what) => onSubject((name) => store.mayOperateOn(name) && what(name));

/** Offers to stop the run that is shown, or else the newest run of a job. @param {string} name */
function stop(name) {
  const job = store.entries.get(name)?.job;
  const offer = page.job === name ? page.offers()?.stop : job && offersFor(job).stop;
  if (offer) {
    perform(offer);
  } else {
    toast(page.run ? 'This run is not in progress' : `${name} is not running`, 'bad');
  }
}

/** @param {number} by */
const move = (by) => () => {
  if (view === 'jobs') {
    list.move(by);
  } else if (view === 'job') {
    const at = list.shown.findIndex((entry) => entry.job.name === page.job);
    const next = list.shown[at + by];
    if (next) {
      go(jobAddress(next.job.name, page.section === 'output' ? '' : page.section));
    }
  }
};

startKeys({
  '/': () => {
    go('#jobs');
    list.focusFilter();
  },
  j: move(1),
  ArrowDown: move(1),
  k: move(-1),
  ArrowUp: move(-1),
  Enter: onSubject((name) => go(jobAddress(name))),
  r: operate((name) => perform(extraRun(name))),
  x: operate(stop),
  p: operate((name) =>
    store.entries.get(name)?.paused ? void actions.resume({ job: name }) : go(`#pause/${encodeURIComponent(name)}`),
  ),
  c: onSubject((name) => void actions.copy(commandText(store.entries.get(name)?.job), 'the command')),
  g: () => store.refresh(),
  t: () => {
    const at = themes.findIndex(([theme]) => theme === pref('theme'));
    setPref('theme', themes[(at + 1) % themes.length][0]);
  },
  a: operate((name) => askSilence(name)),
  i: () => go('#runs/timeline'),
  s: () => go('#sandbox'),
  w: () => go('#tv'),
  '?': () => openHelp(),
  1: () => go('#jobs'),
  2: () => go('#nodes'),
  3: () => go('#pause'),
  4: () => go('#runs/timeline'),
  5: () => go('#chains'),
  6: () => go('#actions'),
  7: () => go('#runs'),
  Escape: () => view !== 'jobs' && go('#jobs'),
});

find(document, '.skip', HTMLElement).addEventListener('click', (event) => {
  event.preventDefault(); // the fragment selects the view
  find(document, 'main', HTMLElement).focus();
});
document.addEventListener('open-dialog', (event) => {
  const { dialog, jobs } = /** @type {CustomEvent<{dialog: 'tail'|'bulk', jobs: string[]}>} */ (event).detail;
  loadDialog((loaded) => document.querySelector('dialog[open]') || loaded[dialog](jobs)); // The user may have clicked twice.
});
addEventListener('hashchange', route);
addEventListener('popstate', route);
store.on('day', expireDrawings);
store.on('jobs', () => followRename() && route());
startTokens();
startNotices();
startTakingTurns();
store.start();
route();
