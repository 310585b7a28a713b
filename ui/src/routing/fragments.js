// The URL fragments of the views.

/** @param {string} name @param {string} [part] */
export const jobAddress = (name, part = '') => `#job/${encodeURIComponent(name)}${part && `/${part}`}`;

/** The segments of a fragment, decoded. */
export function segments(hash = location.hash) {
  return hash
    .slice(1)
    .split('/')
    .map((text) => {
      try {
        return decodeURIComponent(text);
      } catch {
        return text; // typed by hand, with a bare %
      }
    });
}

/** @param {string} name of any job of the chain @param {string} [round] its start; the newest by default */
export const chainAddress = (name, round = '') => `#chain/${encodeURIComponent(name)}${round && `/${round}`}`;

/** @param {string} name of a job @param {string} [run] the ID of the run whose values are repeated */
export const startAddress = (name, run = '') =>
  `#start/${encodeURIComponent(name)}${run && `/${encodeURIComponent(run)}`}`;

/**
 * @param {string} name of a job
 * @param {string} [run] its ID; without one, the job's page chooses the run
 */
export const runAddress = (name, run) => jobAddress(name, run && `run/${encodeURIComponent(run)}`);

/**
 * @param {string} part all, timeline or summary
 * @param {Record<string, string>} [filters]
 */
export function runsAddress(part, filters = {}) {
  const query = String(new URLSearchParams(filters));
  return `#runs/${part}${query && `/${query}`}`;
}
