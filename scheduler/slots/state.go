package slots

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
)

// Limit is a number of slots that jobs share.
type Limit struct {
	Name  string `json:"name"`
	Slots int    `json:"slots"` // how many runs may use it at a time, at least 1
}

// Request is the need of one run for one slot of each of its limits.
type Request struct {
	Job    string    `json:"job"`
	Due    time.Time `json:"due"`
	Limits []Limit   `json:"limits"`
	// Held is the revision of the state since which the slots are marked as held; 0 while it waits.
	Held int64 `json:"held,omitempty"`
}

// NodeState is what one node holds and waits for. It is never changed, only replaced by one with a
// higher Revision.
type NodeState struct {
	Node     string    `json:"node"`
	Process  int64     `json:"process"` // its first revision, which tells the processes of a node apart
	Revision int64     `json:"revision"`
	Requests []Request `json:"requests,omitempty"`
}

// batch bounds the waiting requests of a state, and those that are marked in one step, so that
// messages stay small however many jobs are due at once.
const batch = 200

// valid reports whether the names in the state can be shown.
func (s NodeState) valid() bool {
	bad := func(name string) bool {
		return name == "" || len(name) > 1024 || strings.ContainsFunc(name, election.Misleads)
	}
	return !bad(s.Node) && !slices.ContainsFunc(s.Requests, func(r Request) bool { return bad(r.Job) })
}

func (r Request) equal(other Request) bool {
	return r.Job == other.Job && r.Due.Equal(other.Due) && r.Held == other.Held && slices.Equal(r.Limits, other.Limits)
}

// compare is the order in which requests are served.
func (r Request) compare(other Request) int {
	return cmp.Or(r.Due.Compare(other.Due), cmp.Compare(r.Job, other.Job))
}

// held returns the requests that hold slots.
func (s NodeState) held() []Request {
	return slices.DeleteFunc(slices.Clone(s.Requests), func(r Request) bool { return r.Held == 0 })
}

// usage counts requests by the name of a limit.
type usage map[string]int

// add counts a request, and returns how many of its limits had room for it.
func (u usage) add(r Request) (room int) {
	for _, l := range r.Limits {
		if u[l.Name]++; u[l.Name] <= l.Slots {
			room++
		}
	}
	return room
}
