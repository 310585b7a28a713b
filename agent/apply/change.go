package apply

import (
	"slices"
	"sync"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// changes remembers the results of FirstChange. The dashboard repeats its requests, and each search parses versions.
type changes struct {
	mu      sync.Mutex
	newest  string // the hash of the version for which the results hold
	results map[changeQuery]api.JobChange
}

type changeQuery struct {
	job   string
	after int64
}

// FirstChange returns the first version that has changed a job since the stored version with the number after. The
// boolean is false if no such version is known.
func (n *Node) FirstChange(job string, after int64) (api.JobChange, bool) {
	kept := n.versions.history()
	base := slices.IndexFunc(kept, func(v version) bool { return v.Version == after })
	if base < 1 {
		return api.JobChange{}, false
	}
	known := &n.changes
	known.mu.Lock()
	defer known.mu.Unlock()
	if known.newest != kept[0].Hash {
		known.newest = kept[0].Hash
		known.results = map[changeQuery]api.JobChange{}
	}
	q := changeQuery{job, after}
	change, searched := known.results[q]
	if !searched {
		change = n.searchChange(job, kept[base], kept[:base])
		known.results[q] = change
	}
	return change, change.Version != 0
}

// searchChange returns the oldest version in later in which a job differs from base, or zero if there is no such
// version. later is ordered newest first.
func (n *Node) searchChange(job string, base version, later []version) api.JobChange {
	before, ok := n.definitionIn(base, job)
	if !ok {
		return api.JobChange{}
	}
	for _, v := range slices.Backward(later) {
		after, ok := n.definitionIn(v, job)
		if !ok {
			continue // A later version may have brought the job back.
		}
		keys := slices.DeleteFunc(config.ChangedSettings(before, after), config.IsInformational)
		if len(keys) > 0 {
			return api.JobChange{Version: v.Version, Time: api.At(v.Time), Changed: keys, Key: v.Fingerprint(), Signer: v.signer, Note: v.Note}
		}
	}
	return api.JobChange{}
}

// definitionIn returns a job of a version, and false if the version lacks it or cannot be read.
func (n *Node) definitionIn(v version, job string) (config.Definition, bool) {
	files, err := n.versions.unpack(v.Signed)
	if err != nil {
		return config.Definition{}, false
	}
	jobs, _ := files.Define(config.Sources{})
	for _, d := range jobs {
		if d.Job.Name == job {
			return d, true
		}
	}
	return config.Definition{}, false
}
