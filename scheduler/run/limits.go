package run

import (
	"errors"
	"os"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// A run with limits starts as a shell that waits for a line on descriptor 3, while the agent
// moves it into its cgroup. It then replaces itself with the command. CLONE_INTO_CGROUP would need
// no shell, but it needs cgroup v2 and clone3, which seccomp filters commonly block.
const (
	gateShell  = "/bin/sh"
	gateScript = `read -r yacron2_gate <&3 && exec "$@" 3<&-`
)

// CheckLimits returns why runs of this process cannot have the limits, or nil.
func CheckLimits(limits cgroup.Limits) error {
	if err := cgroup.Check(limits); err != nil {
		return err
	}
	if _, err := os.Stat(gateShell); err != nil {
		return errors.New(gateShell + " not found")
	}
	return nil
}

// prepareLimits creates the gate if the run gets a cgroup: for its nice level, or for at least one limit.
func (p *Process) prepareLimits(l *launch) (err error) {
	if l.spec.Nice != 0 && cgroup.UsesScopes() {
		return l.createGate()
	}
	for _, one := range []cgroup.Limits{{Memory: l.spec.Limits.Memory}, {CPU: l.spec.Limits.CPU}} {
		if one == (cgroup.Limits{}) {
			continue
		}
		err = CheckLimits(one)
		if err == nil {
			return l.createGate()
		}
	}
	p.notSet("a resource limit", err)
	return nil
}

func (l *launch) createGate() (err error) {
	l.gate, l.openGate, err = os.Pipe()
	l.own = append(l.own, l.gate, l.openGate)
	return err
}

// cgroupLimits returns the limits together with the nice level.
func (s *Spec) cgroupLimits() cgroup.Limits {
	limits := s.Limits
	limits.Nice = s.Nice
	return limits
}

// restrict sets the priority and the limits of the new process, and opens its gate.
func (p *Process) restrict(l *launch) {
	if l.spec.Nice != 0 {
		p.notSet("the nice level", setNice(p.child.pid, l.spec.Nice))
	}
	if l.gate != nil {
		id := p.Identity()
		var err error
		p.cgroup, err = cgroup.Create(id.cgroup(), l.spec.cgroupLimits())
		p.notSet("a resource limit", err)
		_, _ = l.openGate.WriteString("\n") // the pipe is empty, and its other end is open here
	}
}

// notSet adds a note to the result unless err is nil.
func (p *Process) notSet(what string, err error) {
	if err != nil {
		p.logger.warn(what+" was not set", "error", err)
		p.result.Notes = append(p.result.Notes, what+" was not set: "+err.Error())
	}
}

func (id *Identity) cgroup() cgroup.ID { return cgroup.ID{PID: id.PID, Start: int64(id.After)} }
