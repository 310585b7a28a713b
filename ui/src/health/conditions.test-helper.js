/** Adds the conditions that an agent sends with such a job, unless it has some. */
export function judged(job) {
  const found = {
    failing: ['failure', 'lost'].includes(job.last_run?.outcome) || job.failing_on,
    missed: job.missed,
    overdue: job.overdue,
    paused: job.paused,
  };
  const conditions = Object.keys(found)
    .filter((kind) => job.enabled && found[kind])
    .map((kind) => ({ kind }));
  return { health: { conditions }, ...job };
}
