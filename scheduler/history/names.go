package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/jobset"
)

// A record keeps the name under which it was written. The DB files it under the job's present name, and queries accept
// any name of the job, so no reader has to know about renames. The own jobs of other hosts are left as they are, because
// each host has its own names for them.

// namesValue names the stored namings in LocalKV.
const namesValue = "job names"

// jobNames is what the DB knows about renames. It is never changed.
type jobNames struct {
	core.Names
	// host is the name of this node, or "" if all records are its own.
	host string
}

// Names returns the names of the jobs, as SetNames has stored them.
func (c *changes) Names() core.Names { return c.currentNames().Names }

func (c *changes) currentNames() *jobNames { return cmp.Or(c.names.Load(), &jobNames{}) }

// JobOf returns the present name of the job that a record belongs to.
func (c *changes) JobOf(r Record) string {
	names := c.currentNames()
	switch {
	case r.IsOfHostJob() && names.host != "" && r.Node() != names.host:
		return r.Job()
	case r.EntryID() != "":
		return c.currentEntries().jobOf(r)
	}
	return names.Present(r.Job(), core.TimeOf(r.Time()))
}

func (c *changes) currentEntries() *entryIndex {
	return cmp.Or(c.configuredEntries.Load(), &entryIndex{})
}

// SetNames stores the names of the jobs, and files the records and pauses under the present names. host is the name of this
// node in its cluster, or "" without a cluster.
func (h *DB) SetNames(names core.Names, host string) {
	data, _ := json.Marshal(names.All()) // cannot fail for numbers and text
	_ = h.change(func() {                // fails only after Close
		h.names.Store(&jobNames{names, host})
		if !names.IsEmpty() && !bytes.Equal(data, h.LocalKV.byName[namesValue]) {
			h.LocalKV.set(namesValue, data)
			h.refile()
			h.Pauses.followRenames()
		}
	})
}

// loadNames must be called once, after the records and LocalKV have been read.
func (h *DB) loadNames() {
	var namings []core.Naming
	_ = json.Unmarshal(h.LocalKV.byName[namesValue], &namings) // The files and the states replace a damaged list.
	if len(namings) > 0 {
		h.names.Store(&jobNames{Names: core.NewNames(namings)})
		h.refile()
	}
}

// refile moves the records to the lists of their jobs; mu is held.
func (h *DB) refile() {
	for _, r := range h.records.both() {
		r.runs.refile(compareEnds)
		r.missed.refile(byValue(compareMissed))
		r.started.refile()
	}
	h.annotations.indexes[withJob].refile(byValue(compareAnnotations))
	h.Alarms.version++
	h.touch(AllNodes, AllJobs)
}

// presentList returns the list for the records of a job that were written to a list at some time. The zero time means now.
func (c *changes) presentList(list string, at time.Time) string {
	names := c.names.Load()
	if names == nil || names.IsEmpty() || isHostList(list) {
		return list
	}
	job, isPolls := strings.CutSuffix(list, pollSuffix)
	if job = names.Present(job, core.TimeOf(at)); isPolls {
		return pollList(job)
	}
	return job
}

// presentAnnotationList is presentList for the result of Annotation.list.
func (c *changes) presentAnnotationList(list string, at time.Time) string {
	kind, job, _ := strings.Cut(list, "\x00")
	if present := c.presentList(job, at); present != job {
		return kind + "\x00" + present
	}
	return list
}

// followRenames gives each renamed job the pauses of its former names; mu is held.
func (s *Pauses) followRenames() {
	names := s.Names()
	for _, name := range slices.Sorted(maps.Keys(s.ended)) {
		if present := names.Present(name, 0); present != name {
			s.ended[present] = tail(slices.Concat(s.ended[name], s.ended[present]), earlierKept)
			s.writer.put(key{bucketEndedPauses, present}, s.ended[present])
			delete(s.ended, name)
			s.writer.delete(key{bucketEndedPauses, name})
		}
	}
	s.moveOwnPauses()
	for _, p := range slices.Collect(maps.Values(s.cluster)) {
		s.passToPresentName(p)
	}
}

// underPresentName returns a pause with the present name of its job; mu is held.
func (s *Pauses) underPresentName(p Pause) Pause {
	if !p.Pattern && p.EntryID == "" {
		p.Job = s.Names().Present(p.Job, core.TimeOf(p.Since))
	}
	return p
}

// passToPresentName applies a decision on a former name to the present name too. The decision also stays under the former
// name, which the own jobs of other hosts may still have; mu is held.
func (s *Pauses) passToPresentName(p ClusterPause) {
	present := s.underPresentName(p.Pause)
	if present.Job == p.Job {
		return
	}
	p.Pause = present
	switch known, isKnown := s.cluster[p.key()]; {
	case !isKnown:
		s.store(p)
	case p.compare(known) > 0:
		s.store(p.replacing(known))
	}
}

// isForOtherJob reports whether a decision was made while a different job had the name; mu is held.
func (s *Pauses) isForOtherJob(p *ClusterPause) bool {
	return s.machine.isForOtherEntry(p) || s.underPresentName(p.Pause).Job != p.Job
}

// patternCovers reports whether a pattern that was given at some time covers a job. A pattern from before a rename keeps
// covering the job.
func patternCovers(names core.Names, pattern, job string, givenAt time.Time) bool {
	matchesFormer := func(former string) bool { return jobset.Match(pattern, former) }
	return jobset.Match(pattern, job) || core.TimeOf(givenAt) <= names.Naming(job).At && slices.ContainsFunc(names.Former(job), matchesFormer)
}

// lineageOfRenamed returns the names that a renamed job has had, for other hosts.
func lineageOfRenamed(names core.Names, job string) Lineage {
	l := Lineage{FormerNames: names.Former(job)}
	if first := names.First(job); first != job {
		l.FirstName = first
	}
	for _, name := range append([]string{job}, l.FormerNames...) {
		naming := names.Naming(name)
		if naming.Taken == 0 {
			continue
		}
		if l.SharedNames == nil {
			l.SharedNames = make(map[string]Span)
		}
		if naming.ID == names.ID(job) {
			l.SharedNames[name] = Span{First: naming.Taken.UTC()}
		} else {
			l.SharedNames[name] = Span{Last: naming.Taken.UTC()}
		}
	}
	return l
}
