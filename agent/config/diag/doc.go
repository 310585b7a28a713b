// Package diag collects the problems of configuration files, and prints them with an excerpt of their lines.
//
// A [Collector] gathers the problems of one load, merges duplicates and limits their number. [Collector.Result] returns
// them as [Diagnostics]. Only the schema knows which values are secret, so the caller provides a [Masker] for the
// excerpts. The package also has the common parts of messages, such as [Quote] and [DidYouMean].
package diag
