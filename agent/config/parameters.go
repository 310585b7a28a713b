package config

import (
	"slices"

	"github.com/yacron2/yacron2/scheduler"
)

// variableName matches portable shell variable names.
var variableName = lazyRegexp(`^[A-Za-z_][A-Za-z0-9_]*$`)

// parameters reads the variables that can be set when the job is started by hand.
func (b *jobBuilder) parameters() {
	known := map[string]bool{}
	for _, item := range b.all.get("parameters").elements() {
		name := item.get("name")
		if !name.is(scalar) {
			continue // reported by the checker
		}
		p := scheduler.Parameter{Name: name.text, Default: item.str("default"), Description: item.str("description")}
		switch {
		case !variableName().MatchString(p.Name):
			b.fail(name.pos, "parameters.name", quote(p.Name)+" is not a valid variable name", "use letters, digits and _")
			continue
		case known[p.Name]:
			b.fail(name.pos, "parameters.name", "duplicate parameter "+p.Name, "rename one of them")
			continue
		}
		p.Values = append(p.Values, texts(item.get("values").elements())...)
		if v := item.get("pattern"); v.is(scalar) {
			var err error
			if p.Pattern, err = scheduler.WholeMatch(v.text); err != nil {
				b.fail(v.pos, "parameters.pattern", quote(v.text)+" is not a valid regular expression: "+err.Error(), "")
				continue
			}
		}
		if v := item.get("default"); v != nil {
			if err := p.Check(p.Default); err != nil {
				b.fail(v.pos, "parameters.default", "invalid default: "+err.Error(), "")
			}
		}
		b.job.Parameters = append(b.job.Parameters, p)
		known[p.Name] = true
	}
	if len(known) > 0 { // other jobs may share the environment
		b.job.Environment = slices.DeleteFunc(slices.Clone(b.job.Environment), func(v scheduler.EnvVar) bool { return known[v.Key] })
	}
	for _, p := range b.job.Parameters {
		b.job.Environment = append(b.job.Environment, scheduler.EnvVar{Key: p.Name, Value: p.Default})
	}
}
