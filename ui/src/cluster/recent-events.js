// Recent events, the newest first: changes of the cluster, and who did what manually.

/** @import {AgentEvent, Role} from '../api/types.js' */
import { embedded } from '../lib/text-direction.js';
import { h, isolated, replace, tableHead } from '../lib/dom.js';
import * as format from '../lib/format.js';
import { statuses } from './members.js';
import { store } from '../state/store.js';
import { targetText } from '../lib/name-patterns.js';

const limit = 100;
// An event does not say whether the node is stopping, is waiting for its vote or has a wrong clock.
const standsBack = 'takes no new Leader jobs';

/**
 * Describes an event as CSS class, node and text.
 * @param {AgentEvent} event
 * @returns {[string, string, string]|null}
 */
function words({ kind, node, role, member, reload, job, trigger, by, run, pause }) {
  const who = (/** @type {string|null|undefined} */ name) => (name ? ` by ${embedded(name)}` : '');
  if (kind === 'run-started' && trigger === 'manual') {
    return ['', node, `${job} started${who(by)}`];
  }
  if (run?.outcome === 'cancelled') {
    return ['', node, `${job}: ${run.fail_reason}`];
  }
  if (pause) {
    return [
      '',
      node,
      `${job ?? `jobs matching ${targetText(pause)}`} ${kind}${who(pause.by)}${pause.note ? `: ${embedded(pause.note)}` : ''}`,
    ];
  }
  if (kind === 'role' && role) {
    const [look, text] = roleWords(role);
    return [look, node, text];
  }
  if (kind === 'member' && member && member.status !== 'unknown') {
    const isStandingBack = member.stopping && member.status !== 'unreachable';
    return [
      statuses[member.status]?.kind ?? '',
      member.node_name ?? member.host,
      `${isStandingBack ? `${standsBack}, and ` : ''}${statuses[member.status]?.words ?? member.status}${member.last_error ? `: ${member.last_error}` : ''}`,
    ];
  }
  if (kind === 'reload' && reload) {
    return reload.state === 'failed'
      ? ['is-failed', node, `reload${who(reload.by)} failed: ${format.count(reload.errors, 'error')}`]
      : ['', node, `configuration loaded${who(reload.by)} (${reload.trigger}): ${format.count(reload.jobs, 'job')}`];
  }
  return null;
}

/**
 * Describes the role of a node as CSS class and text.
 * @param {Role} role
 * @returns {[string, string]}
 */
function roleWords(role) {
  if (!role.enabled) {
    return ['is-failed', role.error ?? 'is not in the cluster'];
  }
  if (role.conflict || !role.quorate) {
    return ['is-failed', role.conflict ? 'has a conflict with another node' : 'has no quorum'];
  }
  if (role.stopping) {
    return ['is-warning', standsBack];
  }
  if (role.is_leader) {
    return ['is-running', 'is the leader'];
  }
  return ['is-pending', role.leader ? `follows the leader ${role.leader}` : 'has a quorum'];
}

class RecentEvents extends HTMLElement {
  /** The newest event that is shown, or the text that stands for none. @type {AgentEvent|string} */
  #shown = '';

  connectedCallback() {
    store.on('events', () => this.#draw());
    store.on('link', () => this.#draw());
    this.#draw();
  }

  #draw() {
    const rows = store.events.flatMap((event) => {
      const said = words(event);
      return said ? [{ event, said }] : [];
    });
    const absence =
      store.link === 'live' ? 'Nothing has changed since the agent started.' : 'No events have been loaded.';
    const newest = rows.at(-1)?.event ?? absence;
    if (newest === this.#shown) {
      return;
    }
    this.#shown = newest;
    replace(
      this,
      h('h2', {}, 'Events'),
      rows.length === 0
        ? h('p', { class: 'dim' }, absence)
        : h(
            'table',
            { class: 'list' },
            tableHead(['Time', 'Node', 'Event']),
            h(
              'tbody',
              {},
              ...rows
                .sort((a, b) => Date.parse(a.event.at) - Date.parse(b.event.at))
                .slice(-limit)
                .reverse()
                .map(({ event, said: [look, who, what] }) =>
                  h(
                    'tr',
                    {},
                    h('td', { class: 'dim', title: format.utc(event.at) }, format.when(event.at, store.now(), true)),
                    h('td', {}, isolated(who)),
                    h('td', { class: look }, isolated(what)),
                  ),
                ),
            ),
          ),
    );
  }
}

customElements.define('recent-events', RecentEvents);
