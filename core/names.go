package core

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Names resolves the names of jobs to IDs, and IDs to names. It holds the namings that a node
// knows. A name without a naming is its own ID. A Names is immutable, and the zero value contains no renames.
type Names struct {
	byName map[string]Naming
	// byID lists the names of each job that has a naming, the present name first.
	byID map[JobID][]string
}

// NamedJob holds the name of a job and its renamedFrom setting, as they appear in the configuration.
type NamedJob struct {
	Name, RenamedFrom string
	// HasRecords reports whether the history has records under Name from before the rename. Resolve calls it only for a new
	// rename. It may be nil if there are no such records.
	HasRecords func() bool
}

// NewNames returns a table that contains the given namings.
func NewNames(namings []Naming) Names {
	n := Names{byName: make(map[string]Naming, len(namings))}
	for _, naming := range namings {
		n.byName[naming.Name] = naming
	}
	n.index()
	return n
}

// All returns the namings, sorted by name.
func (n Names) All() []Naming {
	return slices.SortedFunc(maps.Values(n.byName), func(a, b Naming) int { return cmp.Compare(a.Name, b.Name) })
}

// IsEmpty reports whether no job is known to have been renamed.
func (n Names) IsEmpty() bool { return len(n.byName) == 0 }

// Naming returns the naming of a name, or zero.
func (n Names) Naming(name string) Naming { return n.byName[name] }

// ID returns the ID of the job that has the given name, or that was the last to have it.
func (n Names) ID(name string) JobID { return cmp.Or(n.byName[name].ID, JobID(name)) }

// IDs returns the ID for each of the names.
func (n Names) IDs(names []string) (ids []JobID) {
	for _, name := range names {
		ids = append(ids, n.ID(name))
	}
	return ids
}

// Name returns the present name of a job.
func (n Names) Name(id JobID) string {
	if names := n.byID[id]; len(names) > 0 {
		return names[0]
	}
	return string(id)
}

// Present returns the present name of the job that had a name at the given time. The time 0 means now.
func (n Names) Present(name string, at Time) string {
	if naming := n.byName[name]; at != 0 && at < naming.Taken {
		return n.Name(naming.Predecessor)
	}
	return n.Name(n.ID(name))
}

// Former returns the earlier names of the job that now has the given name, the latest first. A
// different job may have taken some of those names since. The caller must not change the result.
func (n Names) Former(name string) []string {
	if names := n.byID[n.ID(name)]; len(names) > 0 && names[0] == name {
		return names[1:]
	}
	return nil
}

// First returns the name that identifies the alerts of a job. It is the job's ID, unless version 0.10 has renamed the job.
func (n Names) First(name string) string {
	id := n.ID(name)
	if former := n.byName[n.byName[string(id)].From]; former.ID == id && former.From == "" {
		return former.Name
	}
	return string(id)
}

// Stored returns the namings that the states should hold for a job.
func (n Names) Stored(id JobID) (namings []Naming) {
	for _, name := range n.byID[id] {
		if naming := n.byName[name]; naming.ID == id {
			namings = append(namings, naming)
		}
	}
	return namings
}

// Resolve returns the table after a node has loaded jobs, or has found namings in the states. isID reports whether a state
// uses a name as the ID of a scheduled job.
func (n Names) Resolve(jobs []NamedJob, found []Naming, isID func(name string) bool, now Time) Names {
	next := Names{byName: make(map[string]Naming, len(n.byName))}
	maps.Copy(next.byName, n.byName)
	for _, naming := range found {
		next.learn(naming)
	}
	next.followEarlierRenames()
	next.index()
	for _, job := range jobs {
		next.addRename(job, isID, now)
		next.keepStateInUse(job, isID)
		next.nameFormer(job.Name)
	}
	next.followNewStates(isID)
	next.index()
	next.separate(jobs, now)
	next.index()
	for _, job := range jobs {
		next.makePresent(job.Name)
	}
	next.index()
	return next
}

// learn implements "the stored naming wins", unless this node knows a later use of the name.
func (n Names) learn(stored Naming) {
	known := n.byName[stored.Name]
	isSameRename := stored.ID == known.ID || stored.From != "" && stored.From == known.From
	if isSameRename || stored.At > known.At {
		n.byName[stored.Name] = stored
	}
}

// followEarlierRenames implements "a second rename names only the latest former name". A node that
// did not know about the first rename has mistaken that former name for the job's ID.
func (n Names) followEarlierRenames() {
	for _, naming := range n.oldestFirst() {
		if earlier, found := n.byName[naming.From]; found && naming.ID == JobID(naming.From) && earlier.At < naming.At {
			naming.ID = earlier.ID
			n.byName[naming.Name] = naming
		}
	}
}

func (n Names) oldestFirst() []Naming {
	return slices.SortedFunc(maps.Values(n.byName), func(a, b Naming) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Name, b.Name)) })
}

// addRename implements renamedFrom. The naming remains after renamedFrom is removed from the configuration.
func (n Names) addRename(job NamedJob, isID func(name string) bool, now Time) {
	if job.RenamedFrom == "" || job.RenamedFrom == n.byName[job.Name].From {
		return
	}
	id, holder := n.ID(job.RenamedFrom), n.ID(job.Name)
	n.give(job.Name, id, job.RenamedFrom, now)

	// Decide whether the new name has belonged to a different job. If only the new name has a schedule, it has not: this job
	// has already run under the new name, and renamedFrom was added afterwards.
	belongedToOtherJob := job.HasRecords != nil && job.HasRecords()
	if isID(string(holder)) {
		belongedToOtherJob = isID(string(id))
	}
	if holder != id && belongedToOtherJob {
		naming := n.byName[job.Name]
		naming.Predecessor, naming.Taken = holder, now
		n.byName[job.Name] = naming
	}
}

// give assigns a name to a job.
func (n Names) give(name string, id JobID, from string, now Time) {
	naming := Naming{Name: name, ID: id, Key: JobID(name), From: from, At: max(now, n.byName[name].At+1)}
	if before := n.ID(name); before != id && n.Name(before) != name {
		naming.Predecessor, naming.Taken = before, now
	}
	if id != JobID(name) && n.Name(JobID(name)) != name {
		naming.Key += takenMark
	}
	n.byName[name] = naming
}

// keepStateInUse lets a job keep the state that it already has under its new name. Such a state exists if renamedFrom was
// added after the rename, or if the job was renamed under version 0.10, which always created a new state.
func (n Names) keepStateInUse(job NamedJob, isID func(name string) bool) {
	naming, id := n.byName[job.Name], JobID(job.Name)
	if naming.Key == id && naming.ID != id && naming.Predecessor != id && isID(job.Name) {
		naming.ID, naming.At = id, naming.At+1
		n.byName[job.Name] = naming
	}
}

// nameFormer adds a naming for a job's former name, unless that name is the job's ID. The naming
// links the old records to the job, and lets a rollback find the job.
func (n Names) nameFormer(name string) {
	naming := n.byName[name]
	if _, hasNaming := n.byName[naming.From]; naming.From != "" && naming.ID != JobID(naming.From) && !hasNaming {
		n.byName[naming.From] = Naming{Name: naming.From, ID: naming.ID, Key: JobID(naming.From), At: naming.At - 1}
	}
}

// followNewStates implements "a job keeps all its former names if version 0.10 gives it a new state". Those names would
// otherwise keep the job's first ID, and their records and alerts would belong to no job.
func (n Names) followNewStates(isID func(name string) bool) {
	for _, naming := range n.oldestFirst() {
		n.moveFormerNames(naming.Name, isID)
	}
}

// moveFormerNames gives the former names of a job the job's ID. It does nothing unless that ID is the given name.
func (n Names) moveFormerNames(name string, isID func(name string) bool) {
	id := JobID(name)
	seen := make(map[string]bool) // The names form a cycle if the job was renamed back.
	for {
		naming := n.byName[name]
		hasFurtherName := naming.From != "" && !seen[naming.From]
		if naming.ID != id || !hasFurtherName {
			return
		}
		n.nameFormer(name)
		name = naming.From
		seen[name] = true
		former, hasNaming := n.byName[name]
		belongsToOtherJob := former.Taken != 0 || isID(name)
		if hasNaming && !belongsToOtherJob {
			former.ID = id
			n.byName[name] = former
		}
	}
}

// separate implements "a former name that returns beside its successor is a new job".
func (n Names) separate(jobs []NamedJob, now Time) {
	configured := make(map[string]bool, len(jobs))
	for _, job := range jobs {
		configured[job.Name] = true
	}
	for _, job := range jobs {
		names := n.byID[n.ID(job.Name)]
		keeper := slices.IndexFunc(names, func(name string) bool { return configured[name] && n.ID(name) == n.ID(job.Name) })
		if keeper < 0 || names[keeper] == job.Name {
			continue
		}
		id := JobID(job.Name)
		for len(n.byID[id]) > 0 {
			id += takenMark
		}
		n.give(job.Name, id, "", now)
	}
}

// makePresent implements "a former name that returns while its successor disappears is a rollback".
// The same happens on a node that has not loaded a rename yet, so that the node keeps showing the
// name in its own configuration.
func (n Names) makePresent(name string) {
	id := n.ID(name)
	if present := n.Name(id); present != name {
		naming := cmp.Or(n.byName[name], Naming{Name: name, ID: id, Key: id})
		naming.At = n.byName[present].At + 1
		n.byName[name] = naming
	}
}

// index builds byID.
func (n *Names) index() {
	n.byID = make(map[JobID][]string)
	add := func(id JobID, name string) {
		if !slices.Contains(n.byID[id], name) {
			n.byID[id] = append(n.byID[id], name)
		}
	}
	newestFirst := func(a, b Naming) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Name, b.Name)) }
	namings := slices.SortedFunc(maps.Values(n.byName), newestFirst)
	for _, naming := range namings {
		add(naming.ID, naming.Name)
	}
	for _, naming := range namings {
		if firstName := string(naming.ID); n.byName[firstName].ID == "" && !strings.HasSuffix(firstName, takenMark) {
			add(naming.ID, firstName)
		}
	}
	for _, naming := range namings {
		if naming.Predecessor == "" {
			continue
		}
		if len(n.byID[naming.Predecessor]) == 0 { // The job was deleted, and has lost its only name.
			add(naming.Predecessor, naming.Name+deletedMark)
		}
		add(naming.Predecessor, naming.Name)
	}
}
