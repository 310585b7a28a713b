package jobspec

// Identity is a user or group as configured.
type Identity struct {
	Name string // set if configured by name
	ID   uint32
	IsID bool // configured as a number
}

// RunAs is what a job's user and group resolve to on this machine. If UID or GID is nil, the job inherits the
// agent's ID. If Login is empty, it also inherits HOME and the related variables.
type RunAs struct {
	UID, GID *uint32
	Groups   []uint32 // the supplementary groups of Login, if set
	Login    string   // empty for a numeric ID without an account
	Home     string
	Shell    string // "" if the account names none
}
