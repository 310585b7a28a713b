package config

import (
	"errors"
	"fmt"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// ErrProject means that some files would replace the jobs of another project.
var ErrProject = errors.New("the applied jobs belong to another project")

// setProject reads the key project. A host ignores it in its own files, so that all commands can read a directory
// for apply.
func (r *fileReader) setProject(n *tree.Node) {
	switch {
	case !clusterID().MatchString(n.Text):
		r.must(n, "project", "at most 128 letters, digits, _, ., : or -")
	case bundleOf(n.Src) == nil:
	case r.project != nil && r.project.Text != n.Text:
		r.Fail(n.Pos, "project", "another project is named at "+fileLine(r.project.Pos), "all files in a directory must name the same project: remove one of the two settings")
	default:
		r.project = n
	}
}

// Project parses the files, and returns the value of their key project, or "".
func (b *Bundle) Project() string {
	l := newPortableLoader(Sources{})
	l.files.bundle(b)
	return textOr(l.files.project, "")
}

// Project returns that of the applied Bundle, or "". It needs Sources.Retain.
func (c *Config) Project() string { return c.inputs.project }

// CheckProject returns an ErrProject unless the next files name the current project, or that is "".
func CheckProject(current string, next *Bundle) error {
	if current == "" {
		return nil
	}
	named := next.Project()
	if named == current {
		return nil
	}
	shown := "none"
	if named != "" {
		shown = diag.Quote(named)
	}
	return fmt.Errorf("%w: the current project is %s, and these files name %s; to replace all jobs of the current project, use apply -replace-project", ErrProject, diag.Quote(current), shown)
}
