package run

import (
	"io"
	"os"

	"github.com/yacron2/yacron2/scheduler/run/stdio"
)

// Lender is a value for Spec.Stdout or Spec.Stderr that has a separate file for each run.
type Lender interface {
	// Lend returns a blocking file for the uncaptured streams of one run, which calls giveBack when it has ended.
	Lend() (file *os.File, giveBack func())
}

// inherit returns the file for a stream that is not captured. The file leads directly to out, so it keeps working
// without the agent. Where possible it has an open file description of its own; package stdio explains why.
func (p *Process) inherit(l *launch, out io.Writer) *os.File {
	switch out := unshared(out).(type) {
	case Lender:
		// Both streams use one file, which keeps their lines in order.
		if p.borrowed == nil {
			p.borrowed, p.giveBack = out.Lend()
		}
		return p.borrowed
	case *os.File:
		if int(out.Fd()) < 0 { // nil or closed
			return null
		}
		reopened, err := stdio.Reopen(out)
		if err != nil {
			_ = stdio.SetBlocking(out) // an earlier run may have left the file non-blocking
			return out
		}
		l.own = append(l.own, reopened)
		return reopened
	}
	return null
}

// returnBorrowed gives back the file of a Lender, if the run has one.
func (p *Process) returnBorrowed() {
	if p.borrowed != nil {
		p.giveBack()
	}
}
