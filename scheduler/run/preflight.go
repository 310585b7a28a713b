package run

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// The thread that forks cannot be interrupted until its child has called exec. If that hangs on a dead mount, the next
// garbage collection stops all goroutines. So the files of a command are tried first, with ordinary system calls.

const errAborted = refusal("the start hung: is the program or the directory on a mount that does not respond?")

// target is what a child executes, in which directory, and with which variables.
type target struct {
	program, dir string
	env          []string
}

// preflight calls findTarget in a goroutine, which it abandons if Spec.Abort says so.
func (p *Process) preflight(l *launch) error {
	if err := l.spec.check(); err != nil {
		return err
	}
	var (
		spec  = *l.spec // the goroutine can outlive Start
		found target
		err   error
	)
	done := make(chan struct{})
	p.blocked.Store(true)
	go func() {
		defer close(done)
		found, err = findTarget(spec)
		p.blocked.Store(false)
	}()
	select {
	case <-done:
		l.program, l.spec.Dir, l.spec.Env = found.program, found.dir, found.env
		return err
	case cause := <-spec.Abort:
		p.result.TimedOut = errors.Is(cause, context.DeadlineExceeded)
		return errAborted
	}
}

// findTarget finds the program and the directory of a command, and returns when both have responded.
func findTarget(spec Spec) (target, error) {
	if spec.DirOptional {
		if info, err := os.Stat(spec.Dir); err != nil || !info.IsDir() {
			spec.Dir = "/"
		}
	}
	program, err := spec.program()
	spec.tryFiles(program)
	return target{program, spec.Dir, spec.Environment()}, err
}

// Environment returns the variables that the command gets. These are Env, except that ResolvePWD resolves the links in
// PWD. Otherwise a shell would take ".." for the parent of a link, unlike all other programs.
func (s *Spec) Environment() []string {
	i := slices.Index(s.Env, "PWD="+s.Dir)
	if !s.ResolvePWD || i < 0 {
		return s.Env
	}
	resolved, err := filepath.EvalSymlinks(s.Dir)
	if err != nil { // The start will fail with the reason.
		return s.Env
	}
	env := slices.Clone(s.Env)
	env[i] = "PWD=" + resolved
	return env
}

// Blocked reports whether an aborted start still occupies a thread, which waits for the file system.
func (p *Process) Blocked() bool { return p.blocked.Load() }
