package jobspec

import (
	"runtime"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/run"
)

var pathReference = lazyregexp.New(`\$PATH\b|\$\{PATH\}`)

// RefersToPath reports whether a value contains $PATH or ${PATH}.
func RefersToPath(value string) bool {
	return strings.Contains(value, "$") && pathReference().MatchString(value)
}

// ExpandPath replaces the first $PATH or ${PATH} in a value by the text inherited.
func ExpandPath(value, inherited string) string {
	if !RefersToPath(value) {
		return value
	}
	at := pathReference().FindStringIndex(value)
	return value[:at[0]] + inherited + value[at[1]:]
}

// Variables returns Environment with $PATH in the variable PATH replaced by its value among the NAME=value pairs that
// the job inherits. The caller must not change the result.
func (j *Job) Variables(inherited []string) []EnvVar {
	i := slices.IndexFunc(j.Environment, func(v EnvVar) bool { return v.Key == "PATH" && RefersToPath(v.Value) })
	if i < 0 || j.LiteralPath || j.InContainer() { // Only the engine knows the value that a container inherits.
		return j.Environment
	}
	vars := slices.Clone(j.Environment)
	vars[i].Value = ExpandPath(vars[i].Value, searchPathIn(inherited))
	return vars
}

// searchPathIn returns the value of PATH among NAME=value pairs. The result is never empty, because an empty entry in a
// search path stands for the working directory.
func searchPathIn(environ []string) string {
	for _, pair := range slices.Backward(environ) {
		name, value, _ := strings.Cut(pair, "=")
		isPath := name == "PATH" || runtime.GOOS == "windows" && strings.EqualFold(name, "PATH")
		if isPath && value != "" {
			return value
		}
	}
	return run.DefaultPath
}
