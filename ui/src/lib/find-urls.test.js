import assert from 'node:assert/strict';
import { test } from 'node:test';

import { splitURLs } from './find-urls.js';

const cases = {
  'See https://a.example/run?x=1#top.': ['https://a.example/run?x=1#top'],
  '[book](http://a.example/Cron_(Unix)), <HTTPS://b.example>': ['http://a.example/Cron_(Unix)', 'HTTPS://b.example'],
  '"http://[::1]:8080/" and\nhttps://b.example/ü': ['http://[::1]:8080/', 'https://b.example/ü'],
  'https://a.example/\u202etxt': ['https://a.example/'],
  // eslint-disable-next-line no-script-url -- this text must not become a link
  'javascript:alert(1) data:text/html,x ftp://a.example //a.example xhttp://a.example': [],
  'https://... http://[broken': [],
};

for (const [text, want] of Object.entries(cases)) {
  test(encodeURI(text), () => {
    const pieces = splitURLs(text);
    assert.deepEqual(
      pieces.filter((piece) => piece.isURL).map((piece) => piece.text),
      want,
    );
    assert.equal(pieces.map((piece) => piece.text).join(''), text);
  });
}
