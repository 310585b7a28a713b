package run

import "time"

// IDVariable is the environment variable that has the ID of a run; see Find.
const IDVariable = "YACRON2_RUN_ID"

// Identity describes a started process so that a later agent can find it again. A PID
// alone does not: the system gives it to other processes later.
type Identity struct {
	PID int `json:"pid"`
	// Boot is the boot ID of the machine; "" if this system cannot find a process again.
	Boot string `json:"boot,omitempty"`
	// After and Before are the time since that boot right before and right after the
	// process was created.
	After  time.Duration `json:"after,omitempty"`
	Before time.Duration `json:"before,omitempty"`
	// Pipes are the inode numbers of the pipes for the captured stdout and stderr; 0: not
	// captured.
	Pipes [2]uint64 `json:"pipes"`
}
