package config

import (
	"slices"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// maxVariable is the length of NAME=value, in bytes, at which Linux refuses to start a program.
const maxVariable = 128 << 10

// parameters reads the variables that a user or an earlier job can set.
func (b *jobBuilder) parameters() {
	items := b.all.Get("parameters").Elements()
	if len(items) == 0 {
		return
	}
	secrecy := map[string]jobspec.Secrecy{}
	for _, v := range b.job.Environment {
		secrecy[v.Key] = v.Secrecy
	}
	known := map[string]bool{}
	for _, item := range items {
		name := item.Get("name")
		if !name.Is(tree.Scalar) {
			continue // reported by the checker
		}
		p := jobspec.Parameter{Name: name.Text, Default: item.Str("default"), Description: item.Str("description"), Secrecy: secrecy[name.Text]}
		switch {
		case !jobspec.IsVariableName(p.Name):
			b.Fail(name.Pos, "parameters.name", diag.Quote(p.Name)+" is not a valid variable name", "use letters, digits and _")
			continue
		case known[p.Name]:
			b.Fail(name.Pos, "parameters.name", "duplicate parameter "+p.Name, "rename one of them")
			continue
		}
		p.Values = append(p.Values, texts(item.Get("values").Elements())...)
		if v := item.Get("pattern"); v.Is(tree.Scalar) {
			var err error
			if p.Pattern, err = jobspec.WholeMatch(v.Text); err != nil {
				b.Fail(v.Pos, "parameters.pattern", diag.Quote(v.Text)+" is not a valid regular expression: "+err.Error(), "")
				continue
			}
		}
		if v := item.Get("from"); v.Is(tree.Scalar) {
			p.From = v.Text
			b.rememberSource(p.Name, v)
		}
		if v := item.Get("required"); v.Is(tree.Scalar) {
			b.requiredParameter(&p, v)
		}
		if v := item.Get("default"); v != nil {
			p.EmptyDefault = p.Default == ""
			if err := p.Check(p.Default); err != nil {
				b.Fail(v.Pos, "parameters.default", "invalid default: "+err.Error(), "")
			}
			if len(p.Name)+len("=")+len(p.Default) >= maxVariable {
				b.Warn(v.Pos, "parameters.default", "the default of "+p.Name+" is too long: Linux does not start a job with a variable of 128 KiB or more", "pass the data in a file")
			}
		} else {
			b.noteInvalidEmptyValue(&p, name.Pos)
		}
		if slices.Contains(jobspec.AgentVariables, p.Name) {
			b.Note(name.Pos, "parameters.name", "the agent sets "+p.Name+" itself, and its value takes precedence over the default, -set and from",
				"rename the parameter")
		}
		b.job.Parameters = append(b.job.Parameters, p)
		known[p.Name] = true
	}
	// Other jobs may share the environment.
	b.job.Environment = slices.DeleteFunc(slices.Clone(b.job.Environment), func(v jobspec.EnvVar) bool { return known[v.Key] })
	for _, p := range b.job.Parameters {
		b.job.Environment = append(b.job.Environment, p.Variable(p.Default))
	}
}

// noteInvalidEmptyValue notes a parameter without a default if a run can get an empty value that the parameter forbids.
func (b *jobBuilder) noteInvalidEmptyValue(p *jobspec.Parameter, at tree.Pos) {
	err := p.Check("")
	if err == nil || p.NeedsValue() || !b.startsByItself() {
		return
	}
	b.Note(at, "parameters.default", p.Name+" has no default, so scheduled runs get an empty value, which is not valid: "+err.Error(),
		"set a default, or write schedule: manual")
}

// startsByItself reports whether the job has runs that no user starts.
func (b *jobBuilder) startsByItself() bool {
	j := b.job
	return j.Enabled && (len(j.After) > 0 || j.Schedule != nil && !j.Schedule.Manual() && j.ScheduleText != manualOnly)
}

// rememberSource keeps the key "from" of a parameter for checkSources.
func (b *jobBuilder) rememberSource(parameter string, n *tree.Node) {
	if n.Blank() {
		b.Fail(n.Pos, "parameters.from", "from is blank", "name an earlier job, or remove the key")
	}
	if b.rawJob.sources == nil {
		b.rawJob.sources = make(map[string]*tree.Node)
	}
	b.rawJob.sources[parameter] = n
}

// requiredParameter checks that a user or an earlier job can supply a required parameter.
func (b *jobBuilder) requiredParameter(p *jobspec.Parameter, n *tree.Node) {
	boolOf(n, &p.Required)
	j := b.job
	isManual := !j.IsStep() && (j.Schedule == nil || j.Schedule.Manual() || j.ScheduleText == manualOnly)
	if p.Required && p.From == "" && !isManual {
		b.Fail(n.Pos, "parameters.required", p.Name+" is required, but the job starts without a user who could set it",
			"write schedule: manual, add from, or replace required by a default")
	}
}

// checkSources checks the parameters that receive a value from an earlier job. In a DAG, it completes the names of tasks.
func (c *chains) checkSources(r *rawJob) {
	job := r.job
	if _, isDetached := c.detached[r]; isDetached {
		return
	}
	c.InJob = job.Name
	defer func() { c.InJob = "" }()
	for i := range job.Parameters {
		p := &job.Parameters[i]
		if p.From == "" {
			continue
		}
		if task := job.DAG + "." + p.From; job.DAG != "" && c.byName[task] != nil {
			p.From = task
		}
		if message, hint := c.sourceProblem(job, p); message != "" {
			c.Fail(r.sources[p.Name].Pos, "parameters.from", message, hint)
		}
	}
}

func (c *chains) sourceProblem(job *jobspec.Job, p *jobspec.Parameter) (message, hint string) {
	source := c.byName[p.From]
	switch {
	case source == nil:
		return "unknown job " + diag.Quote(p.From), suggest(c.collector, p.From, c.byName, "")
	case !c.precedes(p.From, job):
		return diag.Quote(p.From) + " does not run before this job", "add it to after, or name a job that precedes this one"
	case source.job.Approval:
		return diag.Quote(p.From) + " is an approval, and has no values", "name a job with a command"
	case source.job.Container != "":
		return diag.Quote(p.From) + " runs in a running container, and cannot pass values to later steps", "give that job an image instead, or pass the data in a volume"
	case holdsSecret(p) || holdsSecret(source.job.Parameter(p.Name)):
		return p.Name + " is a secret, and values from earlier jobs are stored and shown in clear text",
			"pass the path of a file instead; if it is no secret, list the variable in environment with secret: false"
	}
	return "", ""
}

// holdsSecret reports whether every value of a parameter counts as a secret. p may be nil.
func holdsSecret(p *jobspec.Parameter) bool {
	return p != nil && (len(p.Variable("any value").Secrets()) > 0 || p.Secret())
}

// precedes reports whether a job depends on the named job, directly or not.
func (c *chains) precedes(name string, job *jobspec.Job) bool {
	key := [2]string{name, job.Name}
	if answer, isKnown := c.precedence[key]; isKnown {
		return answer
	}
	c.precedence[key] = false // This ends a cycle, which link reports.
	c.precedence[key] = slices.Contains(job.After, name) || slices.ContainsFunc(job.After, func(before string) bool {
		return c.byName[before] != nil && c.precedes(name, c.byName[before].job)
	})
	return c.precedence[key]
}
