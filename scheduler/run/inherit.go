package run

import (
	"io"
	"os"

	"github.com/yacron2/yacron2/scheduler/run/stdio"
)

// Lender is a value for Spec.Stdout or Spec.Stderr that has a separate file for each run.
type Lender interface {
	// Lend returns a blocking file for the uncaptured streams of one run, which calls giveBack when it has ended. If no
	// separate file is available, Lend returns a file that runs share, and giveBack is nil.
	Lend() (file *os.File, giveBack func())
}

// inherit returns the file for a stream that is not captured. The file leads directly to the stream's output, so it keeps
// working without the agent. Where possible it has an open file description of its own; package stdio explains why.
func (p *Process) inherit(l *launch, tag uint8) *os.File {
	out := l.spec.output(tag)
	file, isOwn := p.outputFile(l, unshared(out))
	if file == nil {
		return null
	}
	if stdio.IsBroken(file) { // The job would die of SIGPIPE at its first line.
		p.warnOnce(out, brokenWarnings[tag])
		return null
	}
	if !isOwn {
		_ = stdio.SetBlocking(file) // an earlier run may have left the file non-blocking
		if stdio.HasReader(file) {
			p.warnOnce(out, sharedWarnings[tag])
		}
	}
	return file
}

// outputFile returns a file that leads to out, or nil. isOwn reports whether no other run uses that file.
func (p *Process) outputFile(l *launch, out io.Writer) (file *os.File, isOwn bool) {
	switch out := out.(type) {
	case Lender:
		// Both streams use one file, which keeps their lines in order.
		if p.borrowed == nil {
			p.borrowed, p.giveBack = out.Lend()
		}
		return p.borrowed, p.giveBack != nil
	case *os.File:
		if int(out.Fd()) < 0 { // nil or closed
			return nil, false
		}
		reopened, err := stdio.Reopen(out)
		if err != nil {
			return out, false
		}
		l.own = append(l.own, reopened)
		return reopened, true
	}
	return nil, false
}

// Warnings about the agent's output, by the tag of the stream.
var (
	sharedWarnings = [...]string{
		"jobs share the agent's standard output, so one job can make the writes of the others fail; set history.keepStdout or captureStdout",
		"jobs share the agent's standard error, so one job can make the writes of the others fail; set captureStderr",
	}
	brokenWarnings = [...]string{
		"the agent's standard output is closed, so uncaptured output of jobs is discarded",
		"the agent's standard error is closed, so uncaptured output of jobs is discarded",
	}
)

// warnOnce logs a warning about an output, unless an earlier run with the same Shared has done so.
func (p *Process) warnOnce(out io.Writer, text string) {
	shared, isShared := out.(*Shared)
	if !isShared || p.logger.Logger == nil {
		return
	}
	if _, wasLogged := shared.warnings.LoadOrStore(text, nil); !wasLogged {
		p.logger.warn(text)
	}
}

// returnBorrowed gives back the file of a Lender, if the run has one.
func (p *Process) returnBorrowed() {
	if p.giveBack != nil {
		p.giveBack()
	}
}
