import assert from 'node:assert/strict';
import { test } from 'node:test';

import { RowMoves } from './row-moves.js';

test('only rows that moved have a move time', () => {
  const places = new RowMoves(400);
  places.arranged(['a', 'b'], ['a', 'new', 'b'], 1000);
  assert.equal(places.movedAt('a'), -Infinity);
  assert.equal(places.movedAt('new'), 1000);
  assert.equal(places.movedAt('b'), 1000);
});

test('an unchanged order keeps recent move times', () => {
  const places = new RowMoves(400);
  places.arranged(['a', 'b'], ['b', 'a'], 1000);
  places.arranged(['b', 'a'], ['b', 'a'], 1200);
  assert.equal(places.movedAt('a'), 1000);
  places.arranged(['b', 'a', 'c'], ['b', 'c', 'a'], 1300);
  assert.equal(places.movedAt('a'), 1300);
  assert.equal(places.movedAt('b'), 1000);
});

test('removed rows and old moves are forgotten', () => {
  const places = new RowMoves(400);
  places.arranged(['a', 'b'], ['b'], 1000);
  assert.equal(places.movedAt('a'), -Infinity);
  places.arranged(['b'], ['b'], 1400);
  assert.equal(places.movedAt('b'), -Infinity);
});
