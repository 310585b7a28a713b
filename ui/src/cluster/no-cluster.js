// Explains why a node shows no cluster. Everything is pure.

/** @import {Cluster} from '../api/types.js' */

/**
 * @param {Cluster} cluster one that is not enabled
 * @param {string} node the name of this node, or ''
 * @param {string} notReady why the agent is not ready, or ''
 * @returns {[headline: string, text: string]}
 */
export function withoutCluster({ error }, node, notReady) {
  if (error) {
    return ['This node could not join the cluster', error];
  }
  // A node has no backend before it has started, and after it has left to stop.
  if (notReady) {
    return ['This agent is not ready', `It cannot show any other nodes, because ${notReady}.`];
  }
  return ['This agent runs alone', `No cluster is configured, so ${node || 'this node'} runs all of its jobs itself.`];
}
