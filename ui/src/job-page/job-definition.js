// The Definition tab: each key of a job that differs from its built-in value.

/** @import {Definition} from '../api/types.js' */
import * as api from '../api/client.js';
import { h, isolated } from '../lib/dom.js';
import { JobTab } from './job-tab.js';
import { store } from '../state/store.js';

/** The agent parses its files for each request, so the answer is kept until it loads them again. */
let kept = { key: '', definition: /** @type {Definition|null} */ (null) };

/**
 * @param {string} name
 * @returns {Promise<Definition|null>} null for the job of another host
 */
async function ask(name) {
  if (store.entries.get(name)?.job.remote) {
    return null;
  }
  const key = `${store.config?.loaded_at} ${name}`;
  if (kept.key !== key) {
    const definition = await api.definition(name);
    kept = { key, definition };
  }
  return kept.definition;
}

/** @param {Definition|null} definition */
function draw(definition) {
  if (!definition) {
    return [
      h('p', { class: 'dim' }, 'This job belongs to a different host, and its definition is only visible there.'),
    ];
  }
  const { file, line, version, values } = definition;
  const place = line ? `${file}:${line}` : file;
  const origin = version ? `${place} of applied version ${version}` : place;
  const pairs = values.flatMap(({ key, text }) => [
    h('dt', {}, isolated(key)),
    h('dd', { class: text.includes('\n') && 'script' }, isolated(text)),
  ]);
  return [
    h(
      'p',
      { class: 'dim' },
      file && isolated(`From ${origin}. `),
      'Keys that are not listed have their default values.',
    ),
    h('dl', { class: 'pairs definition mono' }, ...pairs),
  ];
}

/** @extends {JobTab<Definition|null>} */
class JobDefinition extends JobTab {
  constructor() {
    super(ask, draw);
  }
}

customElements.define('job-definition', JobDefinition);
