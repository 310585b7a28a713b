package run

import (
	"os"
	"os/exec"
	"syscall"
)

// Leave stops watching the run, which continues without an agent for any length of time. Done is never closed. So that
// the run does not block on a full pipe, a separate process reads and discards each captured stream. A later agent
// must kill these readers before it calls Adopt.
//
// Leave does nothing and returns false if the run is about to end, or would die with this process.
func (p *Process) Leave() (readers []Identity, ok bool) {
	if os.Getpid() == 1 || p.PID() == 0 || isClosed(p.ending) {
		return nil, false
	}
	h := p.Detach()
	if h == nil {
		return nil, false
	}
	defer h.Release()
	for _, s := range h.Streams {
		if s == nil || s.Pipe == 0 {
			continue
		}
		reader, err := startDiscarding(os.NewFile(uintptr(s.Pipe), "pipe"))
		s.Pipe = 0
		if err != nil {
			p.logger.warn("cannot discard the job's output, so the job may block until the next agent starts", "error", err)
			continue
		}
		readers = append(readers, reader)
	}
	return readers, true
}

// startDiscarding passes a pipe to a detached process that reads until the last writer has exited.
func startDiscarding(pipe *os.File) (Identity, error) {
	defer pipe.Close()
	_ = syscall.SetNonblock(int(pipe.Fd()), false)
	cmd := exec.Command("/bin/sh", "-c", "exec cat")
	cmd.Stdin, cmd.Dir, cmd.Env = pipe, "/", []string{"PATH=/usr/bin:/bin"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	after := sinceBoot()
	if err := cmd.Start(); err != nil {
		return Identity{}, err
	}
	id := Identity{PID: cmd.Process.Pid, Boot: bootID(), After: after, Before: sinceBoot()}
	return id, cmd.Process.Release() // This process is about to exit, so init reaps the reader.
}

// Kill sends SIGKILL to the process if it is still alive.
func (id *Identity) Kill() {
	if p, alive := id.stat(); alive {
		_ = p.signal(syscall.SIGKILL) // it may have ended meanwhile
	}
}
