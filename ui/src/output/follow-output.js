// Reads the output of runs on any node.

/** @import {LogLine} from '../api/types.js' */
import * as api from '../api/client.js';
import { featuredRun } from '../health/job-health.js';
import { isRemoved } from '../cluster/members.js';
import { store } from '../state/store.js';

/**
 * @typedef {object} Reader
 * @property {AbortSignal} signal
 * @property {() => void} [open] called when a stream opens
 * @property {(lines: LogLine[], lastID: string) => void} take
 * @property {(reason: string) => void} ended the reason is no-output if the job has never run
 * @property {(error: unknown) => boolean} failed returns whether to try again
 */

// Milliseconds between two attempts to read a run.
const retryDelay = 2000;

/**
 * This node's copy of the last lines of a run. Without one, the output of a removed node is gone.
 * @param {string} name
 * @param {string} id
 * @param {AbortSignal} signal
 */
async function copiedLines(name, id, signal) {
  try {
    return (await api.output(name, id, signal)).lines;
  } catch (error) {
    const { run } = await api.record(name, id);
    if (run?.node && isRemoved(store.cluster, run.node)) {
      throw new api.APIError(404, `it was stored on ${run.node}, which has left the cluster`);
    }
    throw error;
  }
}

/**
 * Reads one run to its end, and resumes after interruptions.
 * @param {string} name of the job
 * @param {string} run
 * @param {Reader} reader
 */
export async function readRun(name, run, { signal, open, take, ended, failed }) {
  let after = '';
  while (!signal.aborted) {
    try {
      await api
        .logs(name, run, { signal, after, open, take: (lines, id) => take(lines, (after = id)) })
        .catch(async (error) => {
          const running = store.entries.get(name)?.job.running_on?.some((one) => one.run_id === run);
          if (after || running || error.status !== 503) {
            throw error;
          }
          // Its node cannot be reached, but this one may have a copy of the last lines.
          take(await copiedLines(name, run, signal), `${run}+0`);
        });
      ended('');
      return;
    } catch (error) {
      if (signal.aborted || !failed(error)) {
        return;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, retryDelay));
  }
}

/**
 * Reads the featured run of a job, then each that takes its place, until the signal aborts.
 * @param {string} name
 * @param {Reader} reader
 */
export function followOutput(name, reader) {
  /** Runs can overlap, so one that was read may become the newest again. @type {Set<string>} */
  const read = new Set();
  let busy = false;
  const newest = () => {
    const job = store.entries.get(name)?.job;
    return job && featuredRun(job);
  };
  const next = async () => {
    for (let run = newest(); run && !busy && !read.has(run); run = newest()) {
      busy = true;
      read.add(run);
      // A run that cannot be read is given up once there is a newer one.
      await readRun(name, run, { ...reader, failed: (error) => reader.failed(error) && read.has(newest() ?? run) });
      busy = false;
    }
  };
  reader.signal.addEventListener(
    'abort',
    store.on('jobs', () => void next()),
  );
  if (!newest()) {
    reader.ended('no-output');
  }
  void next();
}
