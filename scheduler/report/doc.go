// Package report sends job results by mail, to Sentry, to chat and alerting services, to a shell command or to
// a webhook, and sends metrics for each run to statsd. Start with [Reporter], which delivers a [Report] to the
// receivers configured in [Hooks].
//
// Reporting never blocks a job: Report and the statsd methods queue their work and return. Each destination has its own
// queue with a few workers, so a server that hangs delays only its own reports. Queues are limited in length and bytes;
// overflow is dropped, counted and logged.
//
// Temporary failures (connection refused, server busy) are retried a few times with backoff. A rate limit slows down
// the queue, and does not count as an attempt. A delivery that may have arrived, for example after a timeout, is not
// retried, to avoid duplicates. PagerDuty removes duplicates, so its events are retried in any case, for longer, and in
// order. A failed report produces one log line with the job, hook and reporter, and no secrets.
package report
