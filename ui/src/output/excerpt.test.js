import assert from 'node:assert/strict';
import { test } from 'node:test';

import { excerpt } from './excerpt.js';

const text = 'a\nb\nc\nerror 1\nd\nerror 2\ne\nf\ng\nh\n[... 1000 lines are not kept ...]\ni\nerror 3';
const errors = (line) => line.includes('error');
const shown = ({ lines, total }) =>
  `${lines.map((line) => `${line.number}:${line.text.slice(0, 7)}`).join(' ')} = ${total}`;

test('matches keep their context and numbers, wherever the chunks end', async () => {
  for (let size = 1; size <= text.length; size++) {
    const chunks = text.match(new RegExp(`[^]{1,${size}}`, 'g'));
    assert.equal(
      shown(await excerpt(chunks, errors, 100)),
      '2:b 3:c 4:error 1 5:d 6:error 2 7:e 8:f 0:[... 10 1011:i 1012:error 3 = 3',
    );
  }
});

test('beyond the limit, matches are only counted', async () => {
  assert.equal(shown(await excerpt([text], errors, 3)), '2:b 3:c 4:error 1 0:[... 10 = 3');
});

test('only the notes of the agent are left uncounted', async () => {
  const notes = [
    '1 line and a part of a long line left out: not kept',
    'earlier lines are not kept',
    'output may be missing: no answer',
  ];
  const output = [...notes, '5 lines with an error'].map((words) => `[... ${words} ...]\n`);
  assert.equal(shown(await excerpt([...output, 'a'], errors, 100)), '0:[... 1  0:[... ea 0:[... ou 2:[... 5  3:a = 1');
});
