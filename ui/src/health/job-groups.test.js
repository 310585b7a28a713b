import assert from 'node:assert/strict';
import { test } from 'node:test';
import { qualify } from '../api/qualified-names.js';
import { foldGroups, groupSentence, hostsByError, hostsWithOtherErrors } from './job-groups.js';
import { healthOf } from './job-health.js';

/** @param {string} name @param {string} host @param {object} [condition] @returns {any} */
function entry(name, host, condition) {
  /** @type {any} */
  const job = { name: host ? qualify(name, host) : name, host, enabled: true };
  job.health = { conditions: condition && [condition] };
  return { job, health: healthOf(job) };
}

const group = { name: 'backup', hosts: [...'abcdef'], running: 0, sample: entry('backup', 'f') };
const groups = new Map([['backup', group]]);

test('a group is one entry, beside a shared job with its name', () => {
  const folded = foldGroups([entry('backup', ''), entry('backup', 'a'), entry('other', 'a')], groups);
  assert.deepEqual(
    folded.map((one) => one.job.name),
    ['backup', qualify('other', 'a'), qualify('backup', 'f')],
  );
  assert.equal(groupSentence(folded[2], group), 'On 6 hosts.');
});

test('a silenced failure does not hide a lesser problem of another host', () => {
  const entries = [entry('backup', 'a', { kind: 'failing', silenced: true }), entry('backup', 'b', { kind: 'missed' })];
  const [folded] = foldGroups(entries, groups);
  assert.equal(groupSentence(folded, group), 'Missed on 1 of 6 hosts: b. 1 more host has other problems.');
});

test('a host that does not respond does not count as failing', () => {
  const down = entry('backup', 'a', { kind: 'stopped', code: 'host-down', node: 'a' });
  const [folded] = foldGroups([down, entry('backup', 'b', { kind: 'failing' })], groups);
  assert.equal(groupSentence(folded, group), 'Failing on 1 of 6 hosts: b. 1 more host has other problems.');
});

test('a filter omits a group unless it selects one of its jobs', () => {
  assert.equal(foldGroups([], groups, () => false).length, 0);
  assert.equal(foldGroups([entry('backup', 'a')], groups, () => false).length, 1);
});

/** The group whose hosts a, b and so on fail with these errors. @param {string} errors a letter for each host */
function failingWith(errors) {
  const entries = [...errors].map((error, i) => entry('backup', group.hosts[i], { kind: 'failing', group: error }));
  return foldGroups(entries, groups)[0];
}

test('a host with a different error gets its own row', () => {
  const folded = failingWith('xyy');
  assert.equal(groupSentence(folded, group), 'Failing on 3 of 6 hosts: a, b, c. 2 different errors.');
  assert.equal(hostsByError(folded)[0][0].job.host, 'b');
  assert.deepEqual(
    hostsWithOtherErrors(folded).map(({ job }) => job.host),
    ['a'],
  );
});

test('only a few errors get a row', () => {
  assert.equal(hostsWithOtherErrors(failingWith('uvwxyz')).length, 4);
});
