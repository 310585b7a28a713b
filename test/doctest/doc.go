// Package doctest tests the instructions in website/ by following them with real agents.
//
// A test follows a whole page, or the sections that it names.
//
// Every indented code block runs in "sh -e" and must succeed. A YAML block whose
// first line is a comment with a path in /etc is written to that path on every node, with
// the node's name and yacron-a swapped. A relative path is written to the workstation.
// A block after the comment
//
//	<!-- prints: REGEXP -->
//
// is a check: it is repeated until it succeeds with matching output. A fenced block with the
// language "text" is only shown to the reader, except that
// TestNotifications compares it with the alerts. The pages about clusters need ssh-keygen.
//
// In a "console" block, commands begin with "$ ", and the other lines must appear in their
// output in that order. "…" stands for any text, and times, durations, sizes and IDs may differ.
// A command that changes nothing is repeated until its output matches. Each command must
// succeed, unless it is the last one of a block after the comment
//
//	<!-- exit code: N -->
//
// Each machine is a directory. System paths, host names and ports are mapped to it and to
// loopback, and ssh, scp and systemctl are shell functions that act on these directories.
// TestUnattendedWorkers gives each machine a network namespace instead; "make netns" runs it.
//
// TestReadme runs the first sections of the README line by line in a copy of the checkout.
// A command whose comment mentions Ctrl-C keeps running until the end of these sections.
package doctest
