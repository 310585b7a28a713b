package gossip

// This file contains what only version 0.11 needs. The next release can delete it.

import "strings"

// trimJobSetPrefix removes the prefix that version 0.11 sends before the job-set ID.
func trimJobSetPrefix(sent string) string { return strings.TrimPrefix(sent, "0.3-") }

// hasFailingDisk corrects Impaired, which version 0.11 also sets for a node that is only slow.
func (w *wireMember) hasFailingDisk() bool { return w.Impaired && !w.Slow }
