package run

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/run/cgroup"
)

// Handover is the state of a detached run, from which the next agent continues it with Resume. Other
// versions read its JSON form.
type Handover struct {
	Identity Identity `json:"identity"`
	Settings settings `json:"settings"`

	// Child is set if the process is a child of the next agent. PIDFD and the Pipe of each stream are
	// then descriptors that the next agent inherits; 0: none.
	Child bool  `json:"child,omitempty"`
	PIDFD int   `json:"pidfd,omitempty"`
	Floor int64 `json:"floor,omitempty"` // see exitOf

	Exit      *handedExit   `json:"exit,omitempty"` // nil: the process was not reaped
	TimedOut  bool          `json:"timed_out,omitempty"`
	Cancelled bool          `json:"cancelled,omitempty"`
	KillIn    time.Duration `json:"kill_in,omitempty"` // time left until SIGKILL, if one of the two is set
	Notes     []string      `json:"notes,omitempty"`

	// DetachedAt is when the first session was last known to belong to the run, since the boot.
	DetachedAt time.Duration `json:"detached_at,omitempty"`

	// Sessions are the further sessions that were found while the run was being ended.
	Sessions []trackedSession `json:"sessions,omitempty"`

	Streams [2]*handedStream `json:"streams"` // by tag; nil: not captured
	Log     []Line           `json:"log,omitempty"`
	Lines   uint64           `json:"lines,omitempty"` // how many the log has had

	replay bool // the retained lines of the streams are those in the Recorder
}

// settings are the fields of a Spec that matter after the start. A run keeps them if its job changes.
type settings struct {
	ExecutionTimeout time.Duration `json:"execution_timeout,omitempty"`
	KillTimeout      time.Duration `json:"kill_timeout,omitempty"`
	SaveLimit        int           `json:"save_limit,omitempty"`
	SaveBytes        int           `json:"save_bytes,omitempty"`
	MaxLineLength    int           `json:"max_line_length,omitempty"`
	StreamPrefix     string        `json:"stream_prefix,omitempty"`
	Limits           cgroup.Limits `json:"limits,omitzero"`
	Nice             int           `json:"nice,omitempty"`
	MaskUncaptured   bool          `json:"mask_uncaptured,omitempty"`
}

func (s *Spec) settings() settings {
	return settings{s.ExecutionTimeout, s.KillTimeout, s.SaveLimit, s.SaveBytes, s.MaxLineLength, s.StreamPrefix, s.Limits, s.Nice, s.MaskUncaptured}
}

// trackedSession identifies a Unix session that belongs to a run. Its times count from the boot.
type trackedSession struct {
	ID     int           `json:"id"`
	Before time.Duration `json:"before"` // the leader started no later than this

	// LastSeen is when the session last belonged to the run. It is 0 while the run's first process reserves the ID.
	LastSeen time.Duration `json:"last_seen"`
}

type handedExit struct {
	Code   int           `json:"code"`
	At     time.Time     `json:"at"`
	User   time.Duration `json:"user,omitempty"`
	System time.Duration `json:"system,omitempty"`
	MaxRSS int64         `json:"max_rss,omitempty"`
}

type handedStream struct {
	Pipe      int      `json:"pipe,omitempty"`
	Head      string   `json:"head,omitempty"` // retained lines, each with its newline
	Tail      []string `json:"tail,omitempty"`
	Discarded int      `json:"discarded,omitempty"`
	Open      bool     `json:"open,omitempty"`
	Pending   []byte   `json:"pending,omitempty"`
	Held      []byte   `json:"held,omitempty"` // follows Pending, and may begin a secret
	Skipping  bool     `json:"skipping,omitempty"`
	TooLong   int      `json:"too_long,omitempty"`
}
