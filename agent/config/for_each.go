package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// These constants limit the key forEach.
const (
	maxForEachValues = 1000
	maxJoinedValues  = 100 // This limit applies if one step waits for the jobs of all values.
)

var forEachValue = lazyregexp.New(`^[A-Za-z0-9._-]+$`)

// family is a job definition with a valid forEach key. It expands to one job for each value.
type family struct {
	own      *tree.Node
	name     string
	variable tree.Entry
	sorted   []string // sorted holds the values in sorted order.
}

func (f *family) values() []*tree.Node { return f.variable.Value.Items }

// memberName returns the name of the job that a definition creates for one value.
func memberName(definition, value string) string { return definition + "-" + value }

// expander replaces each family by its jobs, and each reference to a family by references to these jobs.
type expander struct {
	*collector
	families map[string]*family // families is indexed by name.
	hashed   map[*family]bool   // hashed caches the results of hasHashedSchedule.
}

// expandForEach returns the jobs with each family replaced by ordinary jobs.
func (r *fileReader) expandForEach(jobs []rawJob) []rawJob {
	if !slices.ContainsFunc(jobs, func(j rawJob) bool { return j.own.Get("forEach") != nil }) {
		return jobs
	}
	defer func() { r.InJob = "" }()
	x := expander{r.collector, map[string]*family{}, map[*family]bool{}}
	var members int
	var lastFile *tree.Source
	for i := range jobs {
		r.InJob = jobs[i].own.Str("name")
		f := x.readFamily(jobs[i])
		if f == nil {
			continue
		}
		if r.count += len(f.sorted) - 1; r.count > MaxJobs {
			r.exceeded(f.own.Src, tooManyJobs)
			return nil
		}
		members, lastFile = members+len(f.sorted), f.own.Src
		jobs[i].family = f
		if x.families[f.name] == nil {
			x.families[f.name] = f
		}
	}
	if checkMemory(r.collector, lastFile, members, memoryPerMember); r.full {
		return nil
	}
	var out []rawJob
	for _, job := range jobs {
		r.InJob = job.own.Str("name")
		if f := x.families[r.InJob]; f != nil && f != job.family {
			x.Fail(job.own.Get("name").Pos, "name", "duplicate job name, also defined at "+fileLine(f.own.Get("name").Pos), "rename one of them")
			continue
		}
		x.checkReferences(job)
		if job.family == nil {
			out = append(out, x.resolved(job, ""))
			continue
		}
		for _, value := range job.family.values() {
			out = append(out, x.member(job, value))
		}
	}
	return out
}

// readFamily checks the key forEach. It returns nil if the job has no such key, or after an error.
func (x *expander) readFamily(job rawJob) *family {
	n := job.own.Get("forEach")
	if !n.Is(tree.Mapping) || n.Bad || job.own.Str("name") == "" {
		return nil // The key is absent, or the error is reported elsewhere.
	}
	key := tree.Spell(n, "forEach")
	refuse := func(at tree.Pos, message, hint string) *family {
		x.Fail(at, "forEach", message, hint)
		return nil
	}
	if job.dag != "" {
		return refuse(n.Pos, "a task of a DAG cannot have "+key, "write the tasks as jobs with after")
	}
	if len(n.Entries) != 1 {
		return refuse(n.Pos, fmt.Sprintf("%s needs exactly one variable, not %d", key, len(n.Entries)), "write one variable with the list of its values")
	}
	f := &family{own: job.own, name: job.own.Str("name"), variable: n.Entries[0]}
	v := f.variable
	switch {
	case !v.Value.Is(tree.List) || v.Value.Bad:
		return nil // The checker reports the error.
	case !jobspec.IsVariableName(v.Key):
		return refuse(v.Pos, diag.Quote(v.Key)+" is not a valid variable name", "use letters, digits and _")
	case slices.Contains(jobspec.AgentVariables, v.Key):
		return refuse(v.Pos, "the agent sets "+v.Key+" itself", "rename the variable")
	case setsVariable(job, v.Key):
		return refuse(v.Pos, v.Key+" is also a parameter of the job, or in its environment", "rename one of them")
	case len(f.values()) == 0 || len(f.values()) > maxForEachValues:
		return refuse(v.Value.Pos, fmt.Sprintf("%s has %d values", v.Key, len(f.values())), fmt.Sprintf("write 1 to %d", maxForEachValues))
	}
	seen := make(map[string]bool, len(f.values()))
	for _, value := range f.values() {
		switch {
		case value.Kind != tree.Scalar || value.Bad:
			return nil // The checker reports the error.
		case !forEachValue().MatchString(value.Text):
			return refuse(value.Pos, diag.Quote(value.Text)+" cannot be part of a job's name", "use only the characters A-Z a-z 0-9 . _ -")
		case seen[value.Text]:
			return refuse(value.Pos, diag.Quote(value.Text)+" is listed twice", "remove one of them")
		}
		seen[value.Text] = true
	}
	f.sorted = slices.Sorted(slices.Values(texts(f.values())))
	return f
}

// setsVariable reports whether a job has a parameter with the name, or lists the name in its own environment.
func setsVariable(job rawJob, name string) bool {
	return slices.ContainsFunc(parametersOf(job).Elements(), func(p *tree.Node) bool { return p.Str("name") == name }) ||
		slices.ContainsFunc(job.own.Get("environment").Elements(), func(v *tree.Node) bool { return v.Str("key") == name })
}

// sharesVariable reports whether two families have the same variable. Each job of f then has a
// partner in the other family, which is the job with the same value. Either family may be nil.
func (f *family) sharesVariable(other *family) bool {
	return f != nil && other != nil && f.variable.Key == other.variable.Key
}

// checkReferences checks the families that a job names in after and in the key from of its parameters.
func (x *expander) checkReferences(job rawJob) {
	for _, n := range job.own.Get("after").Elements() {
		switch f := x.families[n.Text]; {
		case f == nil:
		case job.family.sharesVariable(f):
			x.checkSameValues(n, "after", job.family, f)
		case len(f.sorted) > maxJoinedValues:
			x.Fail(n.Pos, "after", fmt.Sprintf("%s has %d values, and a step can wait for at most %d", diag.Quote(f.name), len(f.sorted), maxJoinedValues),
				"give this job the same "+tree.Spell(n, "forEach")+", or its own schedule")
		case x.hasHashedSchedule(f):
			x.Fail(n.Pos, "after", "the jobs of "+diag.Quote(f.name)+" cannot form one chain, because H gives each of them a different schedule",
				"replace H by a number, and limit the concurrent runs with uses")
		}
	}
	for _, p := range parametersOf(job).Elements() {
		switch n, f := p.Get("from"), x.families[p.Str("from")]; {
		case f == nil:
		case job.family.sharesVariable(f):
			x.checkSameValues(n, "parameters.from", job.family, f)
		default:
			x.Fail(n.Pos, "parameters.from", diag.Quote(f.name)+" defines several jobs, but a value must come from a single job",
				"name one of these jobs, such as "+memberName(f.name, f.sorted[0])+", or give this job the same "+tree.Spell(n, "forEach"))
		}
	}
}

// parametersOf returns the list of a job's own or inherited parameters, or nil.
func parametersOf(job rawJob) *tree.Node {
	return merged(job.defaults.Get("parameters"), job.own.Get("parameters"), jobKeys.key("parameters"))
}

func (x *expander) checkSameValues(n *tree.Node, key string, own, other *family) {
	if !slices.Equal(own.sorted, other.sorted) {
		x.Fail(n.Pos, key, "this job and "+diag.Quote(other.name)+" have different values of "+own.variable.Key,
			"list the same values as at "+fileLine(other.variable.Pos)+", or rename the variable to wait for all jobs of "+diag.Quote(other.name))
	}
}

// hasHashedSchedule reports whether the jobs of a family get their schedule from H, directly or through their partners.
func (x *expander) hasHashedSchedule(f *family) bool {
	if hashed, known := x.hashed[f]; known {
		return hashed
	}
	x.hashed[f] = false // This ends the recursion if the families form a cycle.
	hashed := slices.ContainsFunc(f.own.Get("after").Elements(), func(n *tree.Node) bool {
		return f.sharesVariable(x.families[n.Text]) && x.hasHashedSchedule(x.families[n.Text])
	})
	f.own.Get("schedule").Each(func(n *tree.Node) bool {
		items := strings.Fields(strings.ReplaceAll(n.Text, ",", " "))
		hashed = hashed || slices.ContainsFunc(items, hashedItem().MatchString)
		return true
	})
	x.hashed[f] = hashed
	return hashed
}

// member returns the job of a family for one value.
func (x *expander) member(job rawJob, value *tree.Node) rawJob {
	job = x.resolved(job, value.Text)
	for _, key := range []string{"name", "renamedFrom"} {
		if e := job.own.Find(key); e != nil && e.Value.Text != "" {
			e.Value = withText(e.Value, memberName(e.Value.Text, value.Text))
		}
	}
	v := job.family.variable
	variable := tree.MappingOf(v.Pos, tree.TextEntry("key", v.Pos, v.Key), tree.TextEntry("value", value.Pos, value.Text))
	if len(sensitive.Parts(v.Key, value.Text)) > 0 { // The value is public, because it is part of the job's name.
		variable.Set(tree.TextEntry("secret", v.Pos, "false"))
	}
	if e := job.own.Find("command"); e != nil && e.Value.Kind == tree.List {
		job.writtenCommand, e.Value = e.Value, e.Value.Clone()
		for i, n := range e.Value.Items {
			e.Value.Items[i] = x.substitute(n, v.Key, value.Text, sensitive.URLPasswords(n.Text))
		}
	}
	if e := job.own.Find("script"); e != nil && len(e.Value.Items) > 1 {
		e.Value = e.Value.Clone()
		for i, n := range e.Value.Items[1:] { // The jobs share the script itself.
			e.Value.Items[i+1] = x.substitute(n, v.Key, value.Text, sensitive.URLPasswords(n.Text))
		}
	}
	variables := append(x.substituteInEnvironment(job, value.Text), variable)
	job.own.Set(tree.Entry{Key: "environment", Pos: v.Pos, Value: &tree.Node{Kind: tree.List, Pos: v.Pos, Items: variables}})
	if job.defaults.Get("environment") != nil { // The variables include the inherited ones, and PATH must be extended only once.
		job.defaults = job.defaults.Clone()
		job.defaults.Entries = slices.DeleteFunc(job.defaults.Entries, func(e tree.Entry) bool { return e.Key == "environment" })
	}
	x.SetFamily(job.own.Str("name"), job.family.name)
	return job
}

// substituteInEnvironment returns the job's own variables, and the inherited ones, with the value of its family's
// variable in place.
func (x *expander) substituteInEnvironment(job rawJob, value string) []*tree.Node {
	all := merged(job.defaults.Get("environment"), job.own.Get("environment"), jobKeys.key("environment"))
	items := slices.Clone(all.Elements())
	for i, item := range items {
		if n := item.Get("value"); n.Is(tree.Scalar) && strings.Contains(n.Text, "$") {
			items[i] = item.Clone()
			items[i].Find("value").Value = x.substitute(n, job.family.variable.Key, value, asVariable(item).Secrets())
		}
	}
	return items
}

// substitute replaces $NAME and ${NAME} in a scalar. It leaves the secrets in the scalar as they are, because a password
// can contain any text.
func (x *expander) substitute(n *tree.Node, name, value string, secrets []string) *tree.Node {
	text := plainReference().ReplaceAllStringFunc(n.Text, func(reference string) string {
		if strings.Trim(reference, "${}") != name {
			return reference
		}
		if slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(secret, reference) }) {
			x.Note(n.Pos, "forEach", name+" is not substituted in a secret", "if the value of a variable is not a secret, set secret to false")
			return reference
		}
		return value
	})
	if text == n.Text {
		return n
	}
	return withText(n, text)
}

// resolved returns a copy of a job without the key forEach, in which each reference to a family is
// replaced by the names of ordinary jobs. If the job belongs to a family itself, value is the value
// of its variable.
func (x *expander) resolved(job rawJob, value string) rawJob {
	job.own = job.own.Clone()
	job.own.Entries = slices.DeleteFunc(job.own.Entries, func(e tree.Entry) bool { return e.Key == "forEach" })
	if e := job.own.Find("after"); e != nil && e.Value.Kind == tree.List {
		after := &tree.Node{Kind: tree.List, Pos: e.Value.Pos}
		for _, n := range e.Value.Items {
			after.Items = append(after.Items, x.jobsNamedBy(n, job.family, value)...)
		}
		e.Value = after
	}
	parameters := parametersOf(job)
	for i, p := range parameters.Elements() {
		if n := p.Get("from"); n != nil && x.families[n.Text] != nil {
			parameters, p = parameters.Clone(), p.Clone()
			p.Set(tree.Entry{Key: "from", Pos: n.Pos, Value: x.jobsNamedBy(n, job.family, value)[0]})
			parameters.Items[i] = p
			job.own.Set(tree.Entry{Key: "parameters", Pos: parameters.Pos, Value: parameters})
		}
	}
	return job
}

// jobsNamedBy expands the reference n to the names of ordinary jobs. If the referring job belongs
// to a family, own is that family and value is the job's value. Otherwise own is nil. For a
// reference that checkReferences refuses, jobsNamedBy returns one existing job, so that no further
// error follows.
func (x *expander) jobsNamedBy(n *tree.Node, own *family, value string) (names []*tree.Node) {
	f := x.families[n.Text]
	if f == nil {
		return []*tree.Node{n}
	}
	values := f.sorted
	if own.sharesVariable(f) {
		i, _ := slices.BinarySearch(values, value)
		values = values[min(i, len(values)-1):][:1]
	} else if len(values) > maxJoinedValues || x.hasHashedSchedule(f) {
		values = values[:1]
	}
	for _, v := range values {
		names = append(names, withText(n, memberName(f.name, v)))
	}
	return names
}

// withText returns a scalar at the position of n.
func withText(n *tree.Node, text string) *tree.Node { return &tree.Node{Pos: n.Pos, Text: text} }

// refuseSharedCheck refuses the key healthchecks in a family, because all jobs of the family would
// ping the same check.
func (b *jobBuilder) refuseSharedCheck() {
	if n := b.all.Get("healthchecks"); b.family != nil && b.job.Healthchecks != nil {
		b.Fail(n.Pos, "healthchecks", "a job with "+tree.Spell(b.own, "forEach")+" cannot have healthchecks, because the success of one of its jobs would hide the failure of another",
			"set healthchecks only in other jobs, such as a step that waits for all of them")
	}
}
