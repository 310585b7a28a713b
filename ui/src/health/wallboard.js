// The wallboard: all jobs as full-screen tiles, the worst first, or "All clear" after a period
// without problems.

/** @import {Entry} from '../state/store.js' */
/** @import {Folded} from './job-groups.js' */
import { h, isolated, replace, setText } from '../lib/dom.js';
import * as format from '../lib/format.js';
import { healths, isSilenced, pauseOf } from './job-health.js';
import { sentence } from './status-text.js';
import { mark } from './status-icons.js';
import { pref } from '../state/preferences.js';
import { store } from '../state/store.js';
import { allHealthy, foldedJobs, hasProblem, headline, needsAttention, staleness } from './summary.js';
import { groupSentence } from './job-groups.js';

// The width of a tile, and the room between two.
const smallest = 150;
const largest = (/** @type {number} */ width) => Math.max(340, width / 4);
const gap = 8;
// On a screen that is narrower, the style sheet arranges the tiles in one column that scrolls.
const narrowScreen = 760;
const maxScrolled = 100;

/** @type {HTMLDialogElement|null} */
let shown = null;

/**
 * Computes the grid with the largest tiles that fit.
 * @param {number} n how many there are
 * @param {number} width of the screen
 * @param {number} height
 */
function fit(n, width, height) {
  for (let across = Math.max(1, Math.ceil(width / largest(width))); ; across++) {
    const wide = width / across;
    const tall = Math.floor(wide * 0.46) - gap;
    const limit = across * Math.floor((height + gap) / (tall + gap));
    if (limit >= n || wide < smallest) {
      return { across, tall, limit: Math.max(limit, across) };
    }
  }
}

/** The order of the tiles, by their looks. */
const weights = {
  failed: 0,
  missed: 1,
  overdue: 2,
  lost: 3,
  blocked: 4,
  approval: 4,
  silenced: 5,
  running: 6,
  waiting: 6,
  cancelled: 7,
  skipped: 8,
  over: 8,
  pending: 8,
  ok: 8,
  paused: 9,
  disabled: 10,
};

/** @param {Entry} entry */
const weight = ({ job, health }) => weights[isSilenced(job) ? 'silenced' : health];

/** Closes the wallboard if it is open. */
export const closeWallboard = () => shown?.close();

/** @param {() => void} closed called when it closes */
export function openWallboard(closed) {
  if (shown) {
    return;
  }
  const head = h('h2', { id: 'wall-title', tabindex: '-1', autofocus: true });
  const counts = h('span', { class: 'dim' });
  const clock = h('time', { class: 'mono' });
  const tiles = h('div', { class: 'wall-tiles', tabindex: '0', role: 'group', 'aria-label': 'Jobs' });
  const signal = h('p', { class: 'wall-signal', role: 'alert', hidden: true });
  const dialog = (shown = h(
    'dialog',
    { class: 'wall', 'aria-labelledby': 'wall-title', 'data-testid': 'wallboard' },
    h(
      'div',
      { class: 'wall-head' },
      head,
      counts,
      clock,
      h('button', { type: 'button', class: 'plain', onclick: () => dialog.close() }, 'Close'),
    ),
    signal,
    tiles,
  ));
  let wellSince = 0;

  const draw = () => {
    if (!dialog.open) {
      return;
    }
    const now = store.now();
    const wrong = staleness();
    setText(head, headline());
    setText(clock, format.time(now));
    signal.hidden = !wrong || store.link === 'starting';
    setText(signal, wrong);
    dialog.classList.toggle('old', wrong !== '');
    wellSince = allHealthy() && !wrong ? wellSince || Date.now() : 0;
    const list = foldedJobs();
    setText(
      counts,
      `${store.node || 'yacron2'} · ${format.count(list.length, 'job')} · ${list.filter((entry) => entry.job.running).length} running · ${list.filter(needsAttention).length} with problems · ${list.filter((entry) => pauseOf(entry.job)).length} paused`,
    );
    if (wellSince && Date.now() - wellSince >= 1000 * pref('calm')) {
      const next = list.reduce(
        (/** @type {Entry|null} */ a, b) =>
          b.nextAt !== null && b.job.enabled && (a?.nextAt ?? Infinity) > b.nextAt ? b : a,
        null,
      );
      replace(
        tiles,
        h(
          'div',
          { class: 'all-clear' },
          h('p', { class: 'is-ok big' }, '● All clear'),
          next?.nextAt
            ? h('p', { class: 'dim' }, 'next: ', isolated(next.job.name), ` ${format.countdown(next.nextAt - now)}`)
            : null,
          h(
            'div',
            { class: 'dots', 'aria-hidden': 'true' },
            ...list.slice(0, 400).map((entry) =>
              h('span', {
                class: entry.nextAt !== null && Math.abs(entry.nextAt - now) < 1500 ? 'dot firing' : 'dot',
              }),
            ),
          ),
        ),
      );
      return;
    }
    const ordered = list.sort(
      (a, b) => weight(a) - weight(b) || (a.nextAt ?? Infinity) - (b.nextAt ?? Infinity) || a.order - b.order,
    );
    // The last tile counts the jobs that do not fit.
    const { across, tall, limit: fitting } = fit(ordered.length, tiles.clientWidth, tiles.clientHeight);
    const limit = innerWidth < narrowScreen ? maxScrolled : fitting;
    tiles.style.setProperty('--across', String(across));
    tiles.style.setProperty('--tall', `${tall}px`);
    const cut = ordered.length > limit;
    replace(
      tiles,
      ...ordered.slice(0, cut ? limit - 1 : limit).map((entry) => tile(entry, now)),
      cut ? h('div', { class: 'wall-tile dim' }, `and ${format.count(ordered.length - limit + 1, 'more job')}`) : null,
    );
  };
  const off = [store.on('tick', draw), store.on('jobs', draw), store.on('link', draw), store.on('cluster', draw)];
  dialog.addEventListener('close', () => {
    shown = null;
    off.forEach((stop) => stop());
    dialog.remove();
    if (document.fullscreenElement) {
      void document.exitFullscreen();
    }
    closed();
  });
  document.body.append(dialog);
  dialog.showModal();
  void dialog.requestFullscreen?.().catch(() => {
    /* it still fills the window */
  });
  draw();
}

/** @param {Folded} entry @param {number} now */
function tile(entry, now) {
  const { job, health, nextAt, group } = entry;
  const name = group?.name ?? job.name;

  const words =
    hasProblem(entry) || ['blocked', 'paused', 'approval'].includes(health)
      ? group
        ? groupSentence(entry, group)
        : sentence(job, now)
      : job.running
        ? 'running'
        : nextAt === null
          ? healths[health]
          : format.countdown(nextAt - now);
  return h(
    'div',
    { class: isSilenced(job) ? 'wall-tile silenced' : `wall-tile is-${health}`, 'data-job': name },
    h('span', { class: 'sign' }, mark(health, true)),
    isolated(name, 'name'),
    h('span', { class: 'words', text: words }),
  );
}
