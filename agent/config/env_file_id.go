package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// idNames holds the names with which an env_file counts in the job-set ID. These are the names that version 0.12 reads,
// because an upgrade must not change the ID. The rules in this file must therefore stay as they are.
type idNames struct {
	names      []string
	hasExports bool
}

// idNamesOf returns the text before the = of each line, even if that line is part of a quoted value. A file that
// version 0.12 refuses has no names, as in an agent of that version that starts with the file.
func idNamesOf(text string) (id idNames) {
	for line := range strings.SplitSeq(text, "\n") {
		line = strings.Trim(line, " ")
		if readfile.Value([]byte(line)) == "" || strings.HasPrefix(line, "#") {
			continue
		}
		name, _, found := strings.Cut(line, "=")
		if !found {
			return idNames{}
		}
		id.names = append(id.names, strings.Trim(name, " "))
		id.hasExports = id.hasExports || literalExport().MatchString(line)
	}
	return id
}

// writtenNames returns the values of jobspec.Implied.WrittenNames and LineNames for a job that uses this file. own holds the
// variables that the job sets with the key environment.
func (f envFile) writtenNames(own []jobspec.EnvVar) (written, lines []string) {
	isName := func(name string, v jobspec.EnvVar) bool { return name == v.Key }
	if slices.EqualFunc(f.idNames.names, f.vars, isName) {
		return nil, nil
	}
	names := append(lists.Map(own, nameOfVariable), f.idNames.names...)
	if f.idNames.hasExports {
		return names, names
	}
	return nil, names
}
