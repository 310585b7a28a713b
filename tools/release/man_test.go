package main

import (
	"strings"
	"testing"
)

func TestWriteHelp(t *testing.T) {
	var b strings.Builder
	writeHelp(&b, `Usage: yacron2 x [options]

.hidden and a\b
  SIGTERM  stop, and
           wait

Options:

  -for=TIME
      How long: 90s.
`)
	want := `Usage: yacron2 x [options]
.PP
\&.hidden and a\eb
.PP
.nf
  SIGTERM  stop, and
           wait

.fi
Options:
.PP
.TP
.B \-for=TIME
How long: 90s.
`
	if got := b.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
