// Who started, cancelled, paused, approved or reloaded what, on all nodes.

/** @import {Action} from '../api/types.js' */
import { chainAddress, jobAddress, segments } from '../routing/fragments.js';
import * as api from '../api/client.js';
import { h, isolated } from '../lib/dom.js';
import { verbs, withLocalTimes } from './action-text.js';
import { Filters, widened } from '../widgets/filters.js';
import { listed, utc, when } from '../lib/format.js';
import { PagedList } from '../widgets/paged-list.js';
import { store } from '../state/store.js';
import { targetText } from '../lib/name-patterns.js';

class ActionList extends HTMLElement {
  #filters = new Filters();
  #list = new PagedList(this.#filters, ['Time', 'Who', 'Action', 'Via', 'Details'], async (query) => {
    const page = await api.actions(widened(query));
    return {
      rows: page.actions.map(row),
      next: page.next_cursor,
      note: page.actions.length === 0 ? 'No action matches.' : '',
    };
  });

  connectedCallback() {
    this.append(
      h('h1', {}, 'Action log'),
      h('p', { class: 'lead' }, 'Who started, stopped, paused or changed something, on any node.'),
      this.#filters.element,
      this.#list.table,
    );
    store.on('tick', () => this.#list.invalidate()); // not every action has an event
    document.addEventListener('route', () => {
      if (segments()[0] !== 'actions') {
        return;
      }
      this.#filters.show('#actions', [
        ['job', 'Job or pattern', 'search'],
        ['who', 'Who', 'search'],
        ['action', 'Action', verbs],
        ['node', 'Node', store.nodes],
        ['from', 'From', 'datetime-local'],
        ['to', 'To', 'datetime-local'],
      ]);
      this.#list.show();
    });
  }
}

/** @param {Action} a */
function row(a) {
  const changes = /** @type {const} */ (['added', 'changed', 'removed']).filter((kind) => a[kind]?.length);
  const repaired = a.action === 'repair' && a.firing && `the firing of ${when(a.firing, store.now())}`;
  const words = (/** @type {(names: string[]) => string} */ join) =>
    [repaired, withLocalTimes(a.detail ?? '', store.now()), ...changes.map((kind) => `${kind} ${join(a[kind] ?? [])}`)]
      .filter(Boolean)
      .join('; ');
  const [short, whole] = [words(listed), words((names) => names.join(', '))];
  return [
    h('span', { title: utc(a.at) }, when(a.at, store.now(), true)),
    h(
      'span',
      {},
      isolated(a.who ?? '–'),
      a.claimed && h('div', { class: 'dim' }, 'claims to be ', isolated(a.claimed)),
    ),
    h(
      'span',
      {},
      `${a.action} `,
      a.job &&
        h(
          'a',
          {
            href: a.run_id
              ? jobAddress(a.job, `run/${a.run_id}`)
              : a.firing && ['approve', 'reject'].includes(a.action)
                ? chainAddress(a.job, a.firing)
                : jobAddress(a.job),
          },
          isolated(a.job),
        ),
      isolated(targetText(a)),
      a.target && isolated(`${a.job || a.match ? ' on ' : ''}${a.target}`),
    ),
    isolated([a.node, a.via, a.address].filter(Boolean).join(', ')),
    short === whole ? isolated(whole) : h('details', {}, h('summary', {}, isolated(short)), isolated(whole)),
  ];
}

customElements.define('action-list', ActionList);
