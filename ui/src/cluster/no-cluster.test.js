import assert from 'node:assert/strict';
import { test } from 'node:test';

import { withoutCluster } from './no-cluster.js';

test('only a ready agent says that no cluster is configured', () => {
  assert.match(withoutCluster({}, 'a', '')[1], /^No cluster is configured/);
  assert.deepEqual(withoutCluster({}, 'a', 'the agent is stopping'), [
    'This agent is not ready',
    'It cannot show any other nodes, because the agent is stopping.',
  ]);
});
