package config

import (
	"fmt"
	"slices"
	"strings"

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
	own      *node
	name     string
	variable entry
	sorted   []string // sorted holds the values in sorted order.
}

func (f *family) values() []*node { return f.variable.value.items }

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
	if !slices.ContainsFunc(jobs, func(j rawJob) bool { return j.own.get("forEach") != nil }) {
		return jobs
	}
	defer func() { r.inJob = "" }()
	x := expander{r.collector, map[string]*family{}, map[*family]bool{}}
	var members int
	var lastFile *source
	for i := range jobs {
		r.inJob = jobs[i].own.str("name")
		f := x.readFamily(jobs[i])
		if f == nil {
			continue
		}
		if r.count += len(f.sorted) - 1; r.count > MaxJobs {
			r.exceeded(f.own.src, tooManyJobs)
			return nil
		}
		members, lastFile = members+len(f.sorted), f.own.src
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
		r.inJob = job.own.str("name")
		if f := x.families[r.inJob]; f != nil && f != job.family {
			x.fail(job.own.get("name").pos, "name", "duplicate job name, also defined at "+fileLine(f.own.get("name").pos), "rename one of them")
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
	n := job.own.get("forEach")
	if !n.is(mapping) || n.bad || job.own.str("name") == "" {
		return nil // The key is absent, or the error is reported elsewhere.
	}
	key := spell(n, "forEach")
	refuse := func(at pos, message, hint string) *family {
		x.fail(at, "forEach", message, hint)
		return nil
	}
	if job.dag != "" {
		return refuse(n.pos, "a task of a DAG cannot have "+key, "write the tasks as jobs with after")
	}
	if len(n.entries) != 1 {
		return refuse(n.pos, fmt.Sprintf("%s needs exactly one variable, not %d", key, len(n.entries)), "write one variable with the list of its values")
	}
	f := &family{own: job.own, name: job.own.str("name"), variable: n.entries[0]}
	v := f.variable
	switch {
	case !v.value.is(list) || v.value.bad:
		return nil // The checker reports the error.
	case !jobspec.IsVariableName(v.key):
		return refuse(v.pos, quote(v.key)+" is not a valid variable name", "use letters, digits and _")
	case slices.Contains(jobspec.AgentVariables, v.key):
		return refuse(v.pos, "the agent sets "+v.key+" itself", "rename the variable")
	case setsVariable(job, v.key):
		return refuse(v.pos, v.key+" is also a parameter of the job, or in its environment", "rename one of them")
	case len(f.values()) == 0 || len(f.values()) > maxForEachValues:
		return refuse(v.value.pos, fmt.Sprintf("%s has %d values", v.key, len(f.values())), fmt.Sprintf("write 1 to %d", maxForEachValues))
	}
	seen := make(map[string]bool, len(f.values()))
	for _, value := range f.values() {
		switch {
		case value.kind != scalar || value.bad:
			return nil // The checker reports the error.
		case !forEachValue().MatchString(value.text):
			return refuse(value.pos, quote(value.text)+" cannot be part of a job's name", "use only the characters A-Z a-z 0-9 . _ -")
		case seen[value.text]:
			return refuse(value.pos, quote(value.text)+" is listed twice", "remove one of them")
		}
		seen[value.text] = true
	}
	f.sorted = slices.Sorted(slices.Values(texts(f.values())))
	return f
}

// setsVariable reports whether a job has a parameter with the name, or lists the name in its own environment.
func setsVariable(job rawJob, name string) bool {
	return slices.ContainsFunc(parametersOf(job).elements(), func(p *node) bool { return p.str("name") == name }) ||
		slices.ContainsFunc(job.own.get("environment").elements(), func(v *node) bool { return v.str("key") == name })
}

// sharesVariable reports whether two families have the same variable. Each job of f then has a
// partner in the other family, which is the job with the same value. Either family may be nil.
func (f *family) sharesVariable(other *family) bool {
	return f != nil && other != nil && f.variable.key == other.variable.key
}

// checkReferences checks the families that a job names in after and in the key from of its parameters.
func (x *expander) checkReferences(job rawJob) {
	for _, n := range job.own.get("after").elements() {
		switch f := x.families[n.text]; {
		case f == nil:
		case job.family.sharesVariable(f):
			x.checkSameValues(n, "after", job.family, f)
		case len(f.sorted) > maxJoinedValues:
			x.fail(n.pos, "after", fmt.Sprintf("%s has %d values, and a step can wait for at most %d", quote(f.name), len(f.sorted), maxJoinedValues),
				"give this job the same "+spell(n, "forEach")+", or its own schedule")
		case x.hasHashedSchedule(f):
			x.fail(n.pos, "after", "the jobs of "+quote(f.name)+" cannot form one chain, because H gives each of them a different schedule",
				"replace H by a number, and limit the concurrent runs with uses")
		}
	}
	for _, p := range parametersOf(job).elements() {
		switch n, f := p.get("from"), x.families[p.str("from")]; {
		case f == nil:
		case job.family.sharesVariable(f):
			x.checkSameValues(n, "parameters.from", job.family, f)
		default:
			x.fail(n.pos, "parameters.from", quote(f.name)+" defines several jobs, but a value must come from a single job",
				"name one of these jobs, such as "+memberName(f.name, f.sorted[0])+", or give this job the same "+spell(n, "forEach"))
		}
	}
}

// parametersOf returns the list of a job's own or inherited parameters, or nil.
func parametersOf(job rawJob) *node {
	return merged(job.defaults.get("parameters"), job.own.get("parameters"), jobKeys.key("parameters"))
}

func (x *expander) checkSameValues(n *node, key string, own, other *family) {
	if !slices.Equal(own.sorted, other.sorted) {
		x.fail(n.pos, key, "this job and "+quote(other.name)+" have different values of "+own.variable.key,
			"list the same values as at "+fileLine(other.variable.pos)+", or rename the variable to wait for all jobs of "+quote(other.name))
	}
}

// hasHashedSchedule reports whether the jobs of a family get their schedule from H, directly or through their partners.
func (x *expander) hasHashedSchedule(f *family) bool {
	if hashed, known := x.hashed[f]; known {
		return hashed
	}
	x.hashed[f] = false // This ends the recursion if the families form a cycle.
	hashed := slices.ContainsFunc(f.own.get("after").elements(), func(n *node) bool {
		return f.sharesVariable(x.families[n.text]) && x.hasHashedSchedule(x.families[n.text])
	})
	f.own.get("schedule").each(func(n *node) bool {
		items := strings.Fields(strings.ReplaceAll(n.text, ",", " "))
		hashed = hashed || slices.ContainsFunc(items, hashedItem().MatchString)
		return true
	})
	x.hashed[f] = hashed
	return hashed
}

// member returns the job of a family for one value.
func (x *expander) member(job rawJob, value *node) rawJob {
	job = x.resolved(job, value.text)
	for _, key := range []string{"name", "renamedFrom"} {
		if e := job.own.find(key); e != nil && e.value.text != "" {
			e.value = withText(e.value, memberName(e.value.text, value.text))
		}
	}
	v := job.family.variable
	variable := mappingOf(v.pos, textEntry("key", v.pos, v.key), textEntry("value", value.pos, value.text))
	if len(sensitive.Parts(v.key, value.text)) > 0 { // The value is public, because it is part of the job's name.
		variable.set(textEntry("secret", v.pos, "false"))
	}
	if e := job.own.find("command"); e != nil && e.value.kind == list {
		job.writtenCommand, e.value = e.value, e.value.clone()
		for i, n := range e.value.items {
			e.value.items[i] = x.substitute(n, v.key, value.text, sensitive.URLPasswords(n.text))
		}
	}
	if e := job.own.find("script"); e != nil && len(e.value.items) > 1 {
		e.value = e.value.clone()
		for i, n := range e.value.items[1:] { // The jobs share the script itself.
			e.value.items[i+1] = x.substitute(n, v.key, value.text, sensitive.URLPasswords(n.text))
		}
	}
	variables := append(x.substituteInEnvironment(job, value.text), variable)
	job.own.set(entry{"environment", v.pos, &node{kind: list, pos: v.pos, items: variables}})
	if job.defaults.get("environment") != nil { // The variables include the inherited ones, and PATH must be extended only once.
		job.defaults = job.defaults.clone()
		job.defaults.entries = slices.DeleteFunc(job.defaults.entries, func(e entry) bool { return e.key == "environment" })
	}
	x.SetFamily(job.own.str("name"), job.family.name)
	return job
}

// substituteInEnvironment returns the job's own variables, and the inherited ones, with the value of its family's
// variable in place.
func (x *expander) substituteInEnvironment(job rawJob, value string) []*node {
	all := merged(job.defaults.get("environment"), job.own.get("environment"), jobKeys.key("environment"))
	items := slices.Clone(all.elements())
	for i, item := range items {
		if n := item.get("value"); n.is(scalar) && strings.Contains(n.text, "$") {
			items[i] = item.clone()
			items[i].find("value").value = x.substitute(n, job.family.variable.key, value, asVariable(item).Secrets())
		}
	}
	return items
}

// substitute replaces $NAME and ${NAME} in a scalar. It leaves the secrets in the scalar as they are, because a password
// can contain any text.
func (x *expander) substitute(n *node, name, value string, secrets []string) *node {
	text := plainReference().ReplaceAllStringFunc(n.text, func(reference string) string {
		if strings.Trim(reference, "${}") != name {
			return reference
		}
		if slices.ContainsFunc(secrets, func(secret string) bool { return strings.Contains(secret, reference) }) {
			x.note(n.pos, "forEach", name+" is not substituted in a secret", "if the value of a variable is not a secret, set secret to false")
			return reference
		}
		return value
	})
	if text == n.text {
		return n
	}
	return withText(n, text)
}

// resolved returns a copy of a job without the key forEach, in which each reference to a family is
// replaced by the names of ordinary jobs. If the job belongs to a family itself, value is the value
// of its variable.
func (x *expander) resolved(job rawJob, value string) rawJob {
	job.own = job.own.clone()
	job.own.entries = slices.DeleteFunc(job.own.entries, func(e entry) bool { return e.key == "forEach" })
	if e := job.own.find("after"); e != nil && e.value.kind == list {
		after := &node{kind: list, pos: e.value.pos}
		for _, n := range e.value.items {
			after.items = append(after.items, x.jobsNamedBy(n, job.family, value)...)
		}
		e.value = after
	}
	parameters := parametersOf(job)
	for i, p := range parameters.elements() {
		if n := p.get("from"); n != nil && x.families[n.text] != nil {
			parameters, p = parameters.clone(), p.clone()
			p.set(entry{"from", n.pos, x.jobsNamedBy(n, job.family, value)[0]})
			parameters.items[i] = p
			job.own.set(entry{"parameters", parameters.pos, parameters})
		}
	}
	return job
}

// jobsNamedBy expands the reference n to the names of ordinary jobs. If the referring job belongs
// to a family, own is that family and value is the job's value. Otherwise own is nil. For a
// reference that checkReferences refuses, jobsNamedBy returns one existing job, so that no further
// error follows.
func (x *expander) jobsNamedBy(n *node, own *family, value string) (names []*node) {
	f := x.families[n.text]
	if f == nil {
		return []*node{n}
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
func withText(n *node, text string) *node { return &node{pos: n.pos, text: text} }

// refuseSharedCheck refuses the key healthchecks in a family, because all jobs of the family would
// ping the same check.
func (b *jobBuilder) refuseSharedCheck() {
	if n := b.all.get("healthchecks"); b.family != nil && b.job.Healthchecks != nil {
		b.fail(n.pos, "healthchecks", "a job with "+spell(b.own, "forEach")+" cannot have healthchecks, because the success of one of its jobs would hide the failure of another",
			"set healthchecks only in other jobs, such as a step that waits for all of them")
	}
}
