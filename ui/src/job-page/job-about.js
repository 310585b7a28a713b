// What a job runs, and whether that has changed since a run.

/** @import {Job, JobFile, Run, Why} from '../api/types.js' */
import * as api from '../api/client.js';
import { split } from '../api/qualified-names.js';
import { h, isolated, setText } from '../lib/dom.js';
import { splitURLs } from '../lib/find-urls.js';
import * as format from '../lib/format.js';
import { embedded } from '../lib/text-direction.js';

/** A command, folded if it has several lines. @param {string} command */
function commandBlock(command) {
  const lines = command.split('\n').length;
  const code = h('code', { class: 'command', tabindex: '0' }, command);
  return lines > 1 ? h('details', {}, h('summary', {}, `Show the script (${lines} lines)`), code) : code;
}

/**
 * The description of a job, and what it runs. Only web addresses in the description become links.
 * @param {Job} job
 * @param {JobFile[]} files
 * @param {string} change the result of changeSince
 */
export function about(job, files, change) {
  const { name, description, remote, host } = job;
  const script = files.find((file) => file.script);
  const command = format.commandText(job);
  const rows = [];
  if (description) {
    const pieces = splitURLs(description.trim()).map(({ text, isURL }) =>
      isURL ? h('a', { href: text, target: '_blank', rel: 'noreferrer', dir: 'ltr' }, text) : text,
    );
    rows.push(h('dt', {}, 'Description'), h('dd', {}, h('bdi', {}, ...pieces)));
  }
  if (remote) {
    const reason = `A host does not share its commands, which may contain secrets. To see the command, run this on ${host}: `;
    const argument = `${name.startsWith('-') ? '-- ' : ''}${format.shellWord(split(name).name)}`;
    const show = h('code', {}, isolated(`yacron2 job show ${argument}`));
    rows.push(h('dt', {}, 'Command'), h('dd', { class: 'dim' }, isolated(reason), show));
  }
  const commands = { If: job.if, [script ? 'Script' : 'Command']: command, Finally: job.finally };
  for (const [label, text] of Object.entries(commands)) {
    if (text) {
      rows.push(
        h('dt', {}, label),
        h('dd', {}, commandBlock(text.trim()), script && label === 'Script' && scriptBlock(name, script)),
      );
    }
  }
  if (files.length > 0) {
    rows.push(h('dt', {}, 'Files'), h('dd', {}, fileList(files)));
  }
  if (change) {
    rows.push(h('dt', {}, 'Changed'), h('dd', { class: 'remark' }, change));
  }
  return rows;
}

/** Says whether a run has used the present text, or returns ''. @param {Job|null} details @param {Partial<Run>|null} run */
export function changeSince(details, run) {
  if (!details?.checksum || !(details.command && run?.started_at) || run.checksum === details.checksum) {
    return '';
  }
  return run.checksum
    ? 'The command or its files have changed since this run. This is the present text.'
    : 'This is the present text. It is not known whether it has changed since this run.';
}

/** Names the deployment that has broken a job. @param {NonNullable<Why['fails_since']>} change @param {number} now */
export function brokenBy({ version, time, changed, signer, key, note }, now) {
  const who = signer || (key ? `The key ${key}` : 'A signer');
  const applied = `${embedded(who)} applied it at ${format.when(time, now)}${note ? `: ${embedded(note)}` : '.'}`;
  return `The job has failed ever since version ${version} changed its ${format.listed(changed)}. ${applied}`;
}

/** The script of a job, which is loaded when the user unfolds it. @param {string} job @param {JobFile} script */
function scriptBlock(job, script) {
  const code = h('code', { class: 'command', tabindex: '0' }, 'Loading …');
  // Only the request can tell, because the agent's own account has that scope on the socket without a token.
  const explain = (/** @type {api.APIError} */ { status, message }) =>
    [401, 403].includes(status)
      ? 'Reading a script needs the scope "admin".'
      : `Could not load the script: ${message}.`;
  const load = async () => setText(code, await api.fileText(job, script.name).catch(explain));
  return h('details', {}, h('summary', { onclick: load }, 'Show the script'), code);
}

/** @param {JobFile[]} files */
function fileList(files) {
  const lines = files.map(({ name, size, sha256 }) => `${sha256.slice(0, 12)}  ${name} (${format.bytes(size)})`);
  const code = h('code', { class: 'command', tabindex: '0' }, lines.join('\n'));
  return h('details', {}, h('summary', {}, `Show ${format.count(files.length, 'file')} with SHA-256`), code);
}
