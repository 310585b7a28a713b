import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { Resource } from './resource.js';

/** A resource with a clock and an agent that the test controls. */
function setUp(t) {
  const world = { now: 0, shown: true, requests: [] };
  t.mock.method(performance, 'now', () => world.now);
  const ask = (subject) => new Promise((resolve, reject) => world.requests.push({ subject, resolve, reject }));
  const resource = new Resource({ ask, changed: () => undefined, isShown: () => world.shown });
  const pass = (milliseconds) => {
    world.now += milliseconds;
    resource.tick();
  };
  return { world, resource, pass };
}

test('a late answer about the previous subject is discarded', async (t) => {
  const { world, resource } = setUp(t);
  resource.update('a');
  resource.update('b');
  world.requests[0].resolve('about a');
  await settled();
  assert.equal(resource.answer, null);
});

test('data is refreshed without an event, but only while it is shown', async (t) => {
  const { world, resource, pass } = setUp(t);
  resource.update('a');
  world.requests[0].resolve(1);
  await settled();
  world.shown = false;
  pass(31_000);
  assert.equal(world.requests.length, 1);
  world.shown = true;
  pass(1000);
  assert.equal(world.requests.length, 2);
});

test('data that could not be refreshed is kept, marked and requested again', async (t) => {
  const { world, resource, pass } = setUp(t);
  resource.update('a');
  world.requests[0].resolve(1);
  await settled();
  resource.invalidate();
  world.requests[1].reject(new Error('no response'));
  await settled();
  assert.equal(resource.answer, 1);
  assert.match(resource.notice('the list'), /^Could not refresh the list: no response. The data is from /);

  pass(3000);
  world.requests[2].resolve(2);
  await settled();
  assert.deepEqual([resource.answer, resource.notice('the list')], [2, '']);
});
