// The jobs that several hosts have under one name.

/** @import {Entry} from '../state/store.js' */
import { nameOn } from '../api/qualified-names.js';
import { detail, sentence } from '../health/status-text.js';
import { mark } from '../health/status-icons.js';
import { hasProblem } from '../health/summary.js';
import { compareNames } from '../job-list/job-order.js';
import { h, isolated, labelledTable } from '../lib/dom.js';
import { count } from '../lib/format.js';
import { plain } from '../output/ansi.js';
import { jobAddress } from '../routing/fragments.js';
import { store } from '../state/store.js';

const maxRows = 50;

/** @typedef {{host: string, job: string, entry: Entry|undefined}} Namesake The healthy jobs of a group have no entry. */

/**
 * The hosts that have their own job with a name, those with problems first.
 * @param {string} name
 * @returns {Namesake[]}
 */
export function namesakes(name) {
  const isPresent = (/** @type {Entry} */ { job }) => job.name === nameOn(name, job.host);
  const ofHosts = store.list().filter((entry) => entry.job.host && isPresent(entry));
  const listed = ofHosts.flatMap(({ job }) => job.host ?? []);
  const hosts = new Set([...listed, ...(store.groups.get(name)?.hosts ?? [])]);
  const isTroubled = (/** @type {Namesake} */ { entry }) => Number(entry !== undefined && hasProblem(entry));
  return [...hosts]
    .map((host) => ({ host, job: nameOn(name, host), entry: store.entries.get(nameOn(name, host)) }))
    .sort((a, b) => isTroubled(b) - isTroubled(a) || compareNames(a.host, b.host));
}

/** @param {Namesake[]} all */
export function namesakesSentence(all) {
  const troubled = all.filter(({ entry }) => entry && hasProblem(entry)).length;
  const verdict = troubled > 0 ? `It has a problem on ${troubled} of them.` : 'None of them has a problem.';
  return `${count(all.length, 'host has', 'hosts have')} a job with this name. ${verdict}`;
}

/** @param {Namesake[]} all @param {number} now */
export function namesakesTable(all, now) {
  const rows = all.slice(0, maxRows).map(({ host, job, entry }) => {
    const error = entry && hasProblem(entry) && h('code', {}, isolated(plain(detail(entry.job))));
    const state = entry ? sentence(entry.job, now) : 'No open problem.';
    return h(
      'tr',
      {},
      h(
        'td',
        { class: 'tight' },
        mark(entry?.health ?? 'over'),
        ' ',
        h('a', { href: jobAddress(job) }, isolated(host)),
      ),
      h('td', {}, isolated(state), ' ', error),
    );
  });
  return [
    labelledTable(['Host', 'Status'], rows),
    all.length > maxRows && h('p', { class: 'dim' }, `and ${count(all.length - maxRows, 'more host')}`),
  ];
}
