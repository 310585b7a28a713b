package config

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// sharedEnv is the environment of a job, with its inputs.
type sharedEnv struct {
	file envFile
	list []*tree.Node
	vars []jobspec.EnvVar

	written, lines []string // see envFile.writtenNames
}

// environment reads env_file, and then the key environment, whose variables take precedence.
// Consecutive jobs with the same inputs share the result.
func (b *jobBuilder) environment() {
	var file envFile
	if n := b.all.Get("env_file"); n.Is(tree.Scalar) {
		file = b.envFile(n)
	}
	b.job.SkippedVariables = file.skippedNames
	items, problems := b.all.Get("environment").Elements(), b.Count()
	sameFile := identical(file.vars, b.lastEnv.file.vars) && identical(file.idNames.names, b.lastEnv.file.idNames.names)
	if sameFile && identical(items, b.lastEnv.list) {
		b.job.Environment = b.lastEnv.vars
		b.job.Implied.WrittenNames, b.job.Implied.LineNames = b.lastEnv.written, b.lastEnv.lines
		return
	}
	vars := slices.Grow(slices.Clone(file.vars), len(items))
	for _, item := range items {
		if v, ok := b.variable(item); ok {
			vars = append(vars, v)
		}
	}
	pathOverFile(file.vars, vars[len(file.vars):])
	written, lines := file.writtenNames(vars[len(file.vars):])
	b.job.Implied.WrittenNames, b.job.Implied.LineNames = written, lines
	b.job.Environment = tree.LastByKey(vars, nameOfVariable)
	// An environment with problems is not shared, because the problems are counted for each job.
	if b.Count() == problems {
		b.lastEnv = sharedEnv{file, items, b.job.Environment, written, lines}
	}
	// This comes last, so that its note does not keep the jobs from sharing the environment.
	b.noteUnexpandedPath(items)
}

func nameOfVariable(v jobspec.EnvVar) string { return v.Key }

// variable reads one entry of environment: a name with a value, or with the source of its value.
func (b *jobBuilder) variable(item *tree.Node) (v jobspec.EnvVar, ok bool) {
	key := item.Get("key")
	sources := slices.DeleteFunc(slices.Clone(item.Entries), func(e tree.Entry) bool { return !tree.IsSecretSource(e.Key) })
	if !key.Is(tree.Scalar) || slices.ContainsFunc(sources, func(e tree.Entry) bool { return e.Value.Kind != tree.Scalar }) {
		return v, false // The checker reports the error.
	}
	if strings.ContainsAny(key.Text, "=\x00") {
		b.FailHidden(key.Pos, "environment", "a variable name cannot contain = or NUL")
		return v, false
	}
	v = jobspec.EnvVar{Key: key.Text, Secrecy: secrecyOf(item)}
	switch len(sources) {
	case 0:
		b.FailHidden(item.Pos, "environment", "this variable is missing the key value")
	case 1:
		b.variableSource(&v, sources[0], item.Get("default"))
	default:
		either := tree.Spell(item, sources[0].Key) + " or " + tree.Spell(item, sources[1].Key)
		b.FailHidden(item.Pos, "environment", "a variable has either "+either+", not both")
	}
	return v, true
}

// variableSource reads the key "value", "fromEnvVar" or "fromFile" of a variable. fallback is the
// variable's key "default", and may be nil.
func (b *jobBuilder) variableSource(v *jobspec.EnvVar, source tree.Entry, fallback *tree.Node) {
	n := source.Value
	if fallback != nil && source.Key != "fromEnvVar" {
		b.FailHidden(fallback.Pos, "environment", "only a variable with "+tree.Spell(n, "fromEnvVar")+" can have a default")
	}
	switch source.Key {
	case "value":
		v.Value = n.Text
		if strings.Contains(n.Text, "\x00") {
			b.FailHidden(n.Pos, "environment", "the value of this variable contains a NUL character")
		}
	case "fromEnvVar":
		b.copyVariable(v, n, fallback)
	case "fromFile":
		v.FromFile = n.Text
		switch {
		case n.Blank() && !n.Bad:
			b.Fail(n.Pos, "environment", tree.Spell(n, "fromFile")+" is blank", "write the path of the file with the value")
		case b.job.Excluded: // Only the nodes that run the job need the file.
		case v.Secrecy == jobspec.SecretNever:
			b.disk.warnIfMissing(n, "environment", n.Text)
		default:
			b.disk.warnIfPublic(n, "environment", n.Text, true)
		}
	}
}

// copyVariable gives v the value of the agent's variable that name refers to. If that variable is
// not set, it uses fallback, which may be nil.
func (b *jobBuilder) copyVariable(v *jobspec.EnvVar, name, fallback *tree.Node) {
	if strings.Contains(textOr(fallback, ""), "\x00") {
		b.FailHidden(fallback.Pos, "environment", "the default of this variable contains a NUL character")
	}
	value, isSet := os.LookupEnv(name.Text)
	switch {
	case isSet:
		v.Value = value
	case fallback != nil:
		v.Value = fallback.Text
	case !b.disk.portable:
		v.MissingSource = cmp.Or(name.Text, `""`)
		b.Warn(name.Pos, "environment", "the agent has no variable "+diag.Quote(name.Text)+", so the job cannot start",
			"set it in the agent's environment, or give "+diag.Quote(v.Key)+" a default")
	}
}
