package slots

import (
	"cmp"
	"slices"
	"time"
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
	// Held is the revision of the sheet since which the slots are marked as held; 0 while it waits.
	Held int64 `json:"held,omitempty"`
}

// Sheet is what one node holds and waits for. It is never changed, only replaced by one with a
// higher Revision.
type Sheet struct {
	Node     string    `json:"node"`
	Process  int64     `json:"process"` // its first revision, which tells the processes of a node apart
	Revision int64     `json:"revision"`
	Requests []Request `json:"requests,omitempty"`
}

func (r Request) equal(other Request) bool {
	return r.Job == other.Job && r.Due.Equal(other.Due) && r.Held == other.Held && slices.Equal(r.Limits, other.Limits)
}

// compare is the order in which requests are served.
func (r Request) compare(other Request) int {
	return cmp.Or(r.Due.Compare(other.Due), cmp.Compare(r.Job, other.Job))
}

// held returns the requests that hold slots.
func (s Sheet) held() []Request {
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
