package run

import "math"

// Session holds the process attributes that a login session gives to an account. They apply on Linux
// only, before the command begins. An attribute that the agent may not set is left as it is.
type Session struct {
	Umask      *int // nil: the agent's
	GroupUmask bool // the group gets the owner's bits of the umask
	Priority   *int // nice level, -20 to 19; nil: the agent's
	NoNewPrivs bool // programs cannot gain privileges

	// Rlimits are keyed by the item names of limits.conf(5), such as nofile.
	Rlimits map[string]Rlimit
}

// Rlimit is a resource limit in the kernel's unit. A nil value keeps the one that other jobs get. A soft
// limit above the hard one is lowered to it.
type Rlimit struct{ Soft, Hard *uint64 }

// Unlimited is the value of an Rlimit without a bound.
const Unlimited = math.MaxUint64

func (s *Session) empty() bool {
	return s.Umask == nil && !s.GroupUmask && s.Priority == nil && !s.NoNewPrivs && len(s.Rlimits) == 0
}

// refusal is the error of a Spec with a Refusal.
type refusal string

func (r refusal) Error() string { return string(r) }
