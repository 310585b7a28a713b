package gossip

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// A confined worker must know the shortlisted workers of its Pool, in order to choose the same owners as the
// voters. A voter sends only the changes since the list that it has last sent to the worker.

// poolList is what one voter knows about the workers of a Pool. Its entries are never changed.
type poolList struct {
	entries []poolEntry
	sum     string // identifies the entries

	encoded sync.Map // on a voter: the results of changesSince, by the sum of the earlier list
}

// poolEntry is one worker. If the voter does not reach the worker, the wireMember has only its name and its tags.
type poolEntry struct {
	wireMember
	Confined bool `json:"confined,omitempty"`
}

// poolChanges turns the poolList with the sum From into the list with the sum To.
type poolChanges struct {
	From  string      `json:"from"`
	To    string      `json:"to"`
	Gone  []string    `json:"gone,omitempty"` // names, of changed entries too
	Added []poolEntry `json:"added,omitempty"`
}

// emptyPoolList is the list with which a worker starts.
var emptyPoolList = &poolList{sum: "empty"}

// newPoolList combines some workers with the reports of the workers that this voter reaches.
func newPoolList(workers []election.IndirectWorker, reachable map[string]wireMember) *poolList {
	entries := lists.Map(workers, func(w election.IndirectWorker) poolEntry {
		member, found := reachable[w.Name]
		if !found {
			member = wireMember{NodeName: w.Name, Tags: strings.Join(w.Tags, " ")}
		}
		return poolEntry{member, w.Confined}
	})
	data, _ := json.Marshal(entries) // cannot fail for these types
	return &poolList{entries: entries, sum: checksum(data)}
}

// changesFor returns response.Pool for a worker that has the list with the sum known. sent is the list that this voter
// has last sent to the worker, or nil.
func (p *poolList) changesFor(known string, sent *poolList) json.RawMessage {
	switch {
	case known == p.sum:
		return nil
	case sent != nil && known == sent.sum:
		return p.changesSince(sent)
	}
	return p.changesSince(emptyPoolList)
}

// changesSince returns an encoded poolChanges. Most workers of a pool need the same changes, so the result is kept.
func (p *poolList) changesSince(earlier *poolList) json.RawMessage {
	encode := func() json.RawMessage {
		gone := lists.Map(without(earlier.entries, p.entries), poolEntry.name)
		data, _ := json.Marshal(poolChanges{From: earlier.sum, To: p.sum, Gone: gone, Added: without(p.entries, earlier.entries)})
		return data
	}
	if p == emptyPoolList {
		return encode() // That list lasts for ever, so it must not collect results.
	}
	once, _ := p.encoded.LoadOrStore(earlier.sum, sync.OnceValue(encode))
	return once.(func() json.RawMessage)()
}

func (e poolEntry) name() string { return e.NodeName }

var errInvalidPool = errors.New("the changes to the list of workers cannot be read")

// updated returns the list that results from response.Pool.
func (p *poolList) updated(changes json.RawMessage) (*poolList, error) {
	if changes == nil {
		return p, nil
	}
	var c poolChanges
	if json.Unmarshal(changes, &c) != nil || c.To == "" {
		return nil, errInvalidPool
	}
	if c.From == emptyPoolList.sum {
		p = emptyPoolList
	}
	entries := patched(p.entries, c.Added, c.Gone, poolEntry.name)
	if c.From != p.sum || len(entries) > maxSetLen {
		return nil, errInvalidPool
	}
	return &poolList{entries: entries, sum: c.To}, nil
}

// peersOf returns the other workers in the list, and the reports of those that the voter reaches.
func (p *poolList) peersOf(worker string) (poolPeers []election.IndirectWorker, reachable []wireMember) {
	poolPeers = slices.Grow(poolPeers, len(p.entries))
	reachable = slices.Grow(reachable, len(p.entries))
	for _, e := range p.entries {
		if e.NodeName == worker {
			continue
		}
		poolPeers = append(poolPeers, election.IndirectWorker{Name: e.NodeName, Tags: strings.Fields(e.Tags), Confined: e.Confined})
		if e.InstanceID != "" {
			reachable = append(reachable, e.wireMember)
		}
	}
	return poolPeers, reachable
}
