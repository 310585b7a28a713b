// Package output stores the whole captured output of runs, on the node that runs them. Start with [Store]. It
// creates a [Writer] for each run, and returns stored output one [Page] at a time. A [Search] finds lines in it.
//
// # Files
//
// Each job has a folder. All files are sequences of gzip members, so zcat prints the output:
//
//	RUN.gz         the beginning of a run's output: up to half of the limit
//	RUN.more/N.gz  the rest, in parts; the oldest are removed to keep the limit
//	DAY.gz         the short outputs of the runs that started on a day
//
// The name of a file ends in .ok.gz if its runs have succeeded, so that pruning need not open it.
//
// A run does not create a file until it prints, and does not keep a file descriptor open. Its lines are written
// within flushDelay, without a sync: they survive a crash of the agent, but not always a power failure. A run that
// ends within flushDelay is appended to the file for that day, because a separate file would occupy 4 KiB.
//
// # Blocks
//
// Each gzip member is a block of at most blockSize bytes of text. Its header contains the run ID, the Position of the
// first byte, and the streams and times of the lines. Readers skip blocks without decompressing them, and detect
// missing output by comparing positions.
//
// While a job prints far more than the limit, its newest blocks are stored without compression, which gzip allows too.
package output
