package roster

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
)

// The limits of a roster. A larger one would not fit into a message.
const (
	maxMembers     = 1024
	maxDialable    = 256 // members that are not confined; they all connect to each other
	maxInvitations = 256
	maxRemoved     = 1024 // older keys are refused like unknown ones
	maxName        = 256  // characters in a name or an address
)

// Roster is the list of members.
type Roster struct {
	ID          string       `json:"id"`      // of the cluster
	Epoch       uint32       `json:"epoch"`   // counts the recoveries
	Version     uint64       `json:"version"` // counts the changes
	Members     []Member     `json:"members"`
	Invitations []Invitation `json:"invitations,omitempty"`
	Removed     []Key        `json:"removed,omitempty"` // oldest first; without confined workers, which come and go
	// Store is the store's own list of members when it last matched the voters. A node with an empty disk starts
	// from it, so that new nodes cannot form a majority of their own.
	Store register.Members `json:"store"`

	index *index // nil while the roster may be edited
}

// Member is one node.
type Member struct {
	Name string `json:"name"`
	Key  Key    `json:"key"`
	// Address is set by the member itself, which counts the changes in Moves. A change of address does not need a
	// majority, because there may be no majority without this member.
	Address string `json:"address"`
	Moves   uint64 `json:"moves,omitempty"`

	Vote     bool `json:"vote,omitempty"`
	Leaving  bool `json:"leaving,omitempty"`  // the member loses its vote once the store has dropped it
	Replaces bool `json:"replaces,omitempty"` // the member took the name of a voter, and has no vote yet
	// Worker is set if an operator has decided that the member gets no vote. Other members act as workers until they
	// get their vote.
	Worker bool `json:"worker,omitempty"`
	// Confined is set for a worker that the other members do not trust. Such a worker has no Address.
	Confined bool `json:"confined,omitempty"`

	Tags        []string      `json:"tags,omitempty"`         // in addition to the configured tags; the slice is never edited
	RemoveAfter time.Duration `json:"remove_after,omitempty"` // the absence after which the voters remove a worker; 0: never
	// AdmittedBy is the name pattern of the reusable invitation that admitted the member, if any. A renewed token has
	// the same pattern, and therefore keeps its members.
	AdmittedBy string `json:"admitted_by,omitempty"`
}

func (m Member) validate() error {
	err := errors.Join(CheckName(m.Name), m.Key.validate(), checkTags(m.Tags))
	switch {
	case !m.Confined:
		return errors.Join(err, checkAddress(m.Address))
	case !m.isWorker() || m.Address != "":
		return errors.New("a confined worker must not have a vote or an address")
	}
	return err
}

// Refusal is the error of a request that must not be retried unchanged.
type Refusal string

func (r Refusal) Error() string { return string(r) }

func refuse(format string, args ...any) error { return Refusal(fmt.Sprintf(format, args...)) }

const (
	errToken   = Refusal("the token is not valid: it was used or revoked, or has expired")
	errRemoved = Refusal("this node was removed from its cluster: to return, run `yacron2 cluster join` with a new token")
)

// CheckName returns why a node cannot have a name.
func CheckName(name string) error {
	if !election.Printable(name, maxName) {
		return refuse("the name %.40q must have 1 to %d printable characters", name, maxName)
	}
	return nil
}

// checkNewName returns why a new member cannot have a name. Existing members may keep such a name, and be replaced under it.
func checkNewName(name string) error {
	if name == "owner" || name == "all" {
		return refuse("the name %q is reserved, because -node=%s has a special meaning: choose a different node name", name, name)
	}
	return nil
}

// checkAddress returns why other nodes cannot dial an address.
func checkAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	hasHost := err == nil && host != ""
	hasPort := portErr == nil && number != 0
	if !hasHost || !hasPort || !election.Printable(address, maxName) {
		return refuse("the address %.60q must be HOST:PORT", address)
	}
	return nil
}

// validate checks a roster from a file or another node.
func (r *Roster) validate() error {
	if !election.Printable(r.ID, maxName) || len(r.Members) > maxMembers || len(r.dialable()) > maxDialable || len(r.voters()) == 0 {
		return errors.New("the member list is invalid: it lacks an ID, lacks a voter, or has too many members")
	}
	names := make(map[string]bool)
	keys := make(map[Key]bool)
	for _, m := range r.Members {
		if err := m.validate(); err != nil {
			return err
		}
		if names[m.Name] || keys[m.Key] {
			return fmt.Errorf("the name or key of %s is listed twice", m.Name)
		}
		names[m.Name], keys[m.Key] = true, true
	}
	return nil
}

func (r *Roster) encode() []byte {
	data, _ := json.Marshal(r) // its times are in range
	return data
}

// decode returns nil unless data is a valid roster.
func decode(data []byte) *Roster {
	var r Roster
	if json.Unmarshal(data, &r) != nil || r.validate() != nil {
		return nil
	}
	return &r
}

func (r *Roster) clone() *Roster {
	c := *r
	c.index = nil
	c.Members = slices.Clone(r.Members)
	c.Invitations = slices.Clone(r.Invitations)
	c.Removed = slices.Clone(r.Removed)
	return &c
}

func (r *Roster) compare(other *Roster) int {
	return cmp.Or(cmp.Compare(r.Epoch, other.Epoch), cmp.Compare(r.Version, other.Version))
}

// merge returns a copy of the newer roster, with the newest address of each member. other may be nil, or belong to a
// different cluster. Two rosters have the same version only after the store has lost writes. In that case, all nodes
// choose the same roster.
func (r *Roster) merge(other *Roster) *Roster {
	if other == nil || other.ID != r.ID {
		return r.clone()
	}
	a := r.withAddresses(other)
	b := other.withAddresses(r)
	order := a.compare(b)
	if order == 0 {
		order = bytes.Compare(a.encode(), b.encode())
	}
	if order < 0 {
		return b
	}
	return a
}

// equal reports whether two rosters have the same content.
func (r *Roster) equal(other *Roster) bool {
	return r.compare(other) == 0 && bytes.Equal(r.encode(), other.encode())
}

func (r *Roster) withAddresses(other *Roster) *Roster {
	c := r.clone()
	for _, m := range other.Members {
		if m.Confined {
			continue
		}
		own := c.byKey(m.Key)
		if own == nil || own.Confined {
			continue
		}
		isNewer := cmp.Or(cmp.Compare(m.Moves, own.Moves), cmp.Compare(m.Address, own.Address)) > 0
		if isNewer {
			own.Address, own.Moves = m.Address, m.Moves
		}
	}
	return c
}

// find returns the first member that matches, or nil.
func (r *Roster) find(match func(Member) bool) *Member {
	if i := slices.IndexFunc(r.Members, match); i >= 0 {
		return &r.Members[i]
	}
	return nil
}

// index speeds up the searches in a roster.
type index struct {
	byKey  map[Key]*Member
	byName map[string]*Member
}

// indexed returns a copy of the roster with an index. The copy must not be edited.
func (r *Roster) indexed() *Roster {
	c := r.clone()
	c.index = &index{byKey: make(map[Key]*Member, len(c.Members)), byName: make(map[string]*Member, len(c.Members))}
	for i := range c.Members {
		m := &c.Members[i]
		c.index.byKey[m.Key] = m
		c.index.byName[m.Name] = m
	}
	return c
}

func (r *Roster) byKey(key Key) *Member {
	if r.index != nil {
		return r.index.byKey[key]
	}
	return r.find(func(m Member) bool { return m.Key == key })
}

func (r *Roster) byName(name string) *Member {
	if r.index != nil {
		return r.index.byName[name]
	}
	return r.find(func(m Member) bool { return m.Name == name })
}

// voters returns the sorted names of the members that have a vote and keep it.
func (r *Roster) voters() (names []string) {
	for _, m := range r.Members {
		if m.Vote && !m.Leaving {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

// hasMajority reports whether names includes a majority of the voters.
func (r *Roster) hasMajority(names []string) bool {
	return register.Members{Nodes: r.voters()}.Majority(func(name string) bool { return slices.Contains(names, name) })
}

// drop removes the members that match, and revokes their keys.
func (r *Roster) drop(match func(Member) bool) {
	for _, m := range r.Members {
		if match(m) && !m.Confined {
			r.Removed = append(r.Removed, m.Key)
		}
	}
	r.Members = slices.DeleteFunc(r.Members, match)
	r.Removed = r.Removed[max(len(r.Removed)-maxRemoved, 0):]
}

// errBusy is not a Refusal: the change may be possible in a moment.
var errBusy = errors.New("an earlier change of members has not finished: see yacron2 members")

// remove removes a member, unless the other voters could not continue without it. store is the store's current member
// list, and jobSets contains the job-set ID of each member that answers.
func (r *Roster) remove(name string, force bool, store register.Members, jobSets map[string]string) error {
	m := r.byName(name)
	if m == nil {
		return refuse("the cluster has no member %q", name)
	}
	if m.Vote {
		if err := r.checkWithout(name, force, store, jobSets); err != nil {
			return err
		}
	}
	r.drop(func(m Member) bool { return m.Name == name })
	return nil
}

// checkWithout returns why the other voters could not continue without the named voter. The arguments are the same as
// for remove.
func (r *Roster) checkWithout(name string, force bool, store register.Members, jobSets map[string]string) error {
	rest := register.Members{Nodes: slices.DeleteFunc(r.voters(), func(n string) bool { return n == name })}
	agree := func(with string) bool {
		return jobSets[with] != "" && rest.Majority(func(n string) bool { return jobSets[n] == jobSets[with] })
	}
	switch {
	case len(rest.Nodes) == 0:
		return refuse("%s is the only node with a vote", name)
	case !slices.ContainsFunc(rest.Nodes, agree):
		return refuse("without %s, the cluster would have no majority, because too few voters are reachable and have the same jobs: see yacron2 members", name)
	case len(rest.Nodes) == 2 && !force:
		return refuse("without %s, only one voter would remain, and the cluster could not tolerate any failure: add a node first, or use -force", name)
	case !store.Majority(func(n string) bool { return n != name && jobSets[n] != "" }):
		if slices.Equal(slices.Sorted(slices.Values(store.Nodes)), r.voters()) {
			return refuse("without %s, too few nodes are reachable to agree on the change: first start or remove the nodes that are down", name)
		}
		return errBusy
	}
	return nil
}

// awaitsReplacement reports whether a voter is being replaced. Two voters keep their votes meanwhile.
func (r *Roster) awaitsReplacement(now time.Time) bool {
	return slices.ContainsFunc(r.open(now), func(i Invitation) bool { return i.Replaces }) ||
		slices.ContainsFunc(r.Members, func(m Member) bool { return m.Replaces })
}

// advance takes the next step of a change, if the store has completed the previous step. self is the leader, and ready
// reports whether a member without a vote answers and has the leader's jobs.
func (r *Roster) advance(self string, store register.Members, ready func(Member) bool, now time.Time) {
	voters := r.voters()
	if store.Version == 0 || store.Version < r.Store.Version || !slices.Equal(slices.Sorted(slices.Values(store.Nodes)), voters) {
		return
	}
	r.Store = store
	var candidates []*Member
	for i := range r.Members {
		if m := &r.Members[i]; m.Leaving {
			m.Vote, m.Leaving = false, false
		} else if !m.Vote && !m.Worker && ready(*m) {
			candidates = append(candidates, m)
		}
	}
	switch n := len(voters) + len(candidates); {
	case n > 2:
		for _, m := range candidates {
			m.Vote, m.Replaces = true, false
		}
	case len(voters) == 2 && !r.awaitsReplacement(now):
		r.find(func(m Member) bool { return m.Vote && m.Name != self }).Leaving = true
	}
}

// recover keeps only the survivors and the confined workers, and replaces the store's list behind a fence. If no
// survivor has a vote, self gets one.
func (r *Roster) recover(self string, survivors []string, now time.Time) {
	r.drop(func(m Member) bool { return !m.Confined && !slices.Contains(survivors, m.Name) })
	for i := range r.Members {
		m := &r.Members[i]
		m.Leaving, m.Replaces = false, false
		m.Worker = m.Worker && !m.Vote
	}
	if len(r.voters()) == 0 {
		own := r.byName(self)
		own.Vote, own.Worker = true, false
		own.RemoveAfter = 0
	}
	r.Epoch++
	r.Version++
	r.Invitations = nil
	// The version is higher than any version that the lost nodes can have reached.
	r.Store = register.Members{Version: uint64(r.Epoch) << 32, Nodes: r.voters(), Fence: core.Time(now.Add(election.ClockSkew).UnixMilli())}
}
