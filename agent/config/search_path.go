package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// In the variable PATH, $PATH stands for the value that the job would otherwise get. Each layer replaces the reference
// by the layer below it: a job by its defaults, and these by the env_file. The reference that remains is replaced by
// the agent's value when a run starts. Crontabs follow cron, which expands nothing.

// maxPathLength is more than a process can get. Files that include each other in several ways could otherwise double
// the length at each level.
const maxPathLength = 128 << 10

// writtenPath returns the value of an item of environment if the item sets PATH outside a crontab, and otherwise nil.
func writtenPath(item *tree.Node) *tree.Node {
	if item.Str("key") != "PATH" || item.Src == nil || item.Src.Dialect == tree.Crontab {
		return nil
	}
	return item.Get("value")
}

// refersToPath reports whether an item of environment sets PATH to a value with $PATH.
func refersToPath(item *tree.Node) bool { return jobspec.RefersToPath(textOr(writtenPath(item), "")) }

// inheritPath replaces $PATH among the items own by the value in the items inherited. It replaces the item, and does
// not change it.
func inheritPath(inherited, own []*tree.Node) {
	i := slices.IndexFunc(own, refersToPath)
	if i < 0 {
		return
	}
	for _, item := range slices.Backward(inherited) {
		if below := writtenPath(item); below != nil && len(below.Text) <= maxPathLength {
			own[i] = own[i].Clone()
			value := own[i].Find("value")
			value.Value = withText(value.Value, jobspec.ExpandPath(value.Value.Text, below.Text))
			return
		}
	}
}

// pathOverFile replaces $PATH among the job's own variables by the value in its env_file, if that has one.
func pathOverFile(file, own []jobspec.EnvVar) {
	isPath := func(v jobspec.EnvVar) bool { return v.Key == "PATH" }
	i := slices.IndexFunc(own, isPath)
	if i < 0 {
		return
	}
	for _, v := range slices.Backward(file) {
		if isPath(v) {
			own[i].Value = jobspec.ExpandPath(own[i].Value, v.Value)
			return
		}
	}
}

// notePathReference records the use of $PATH in a value of environment, which earlier releases take literally.
func (c checker) notePathReference(n *tree.Node) {
	if c.out.olderRelease == "" {
		return
	}
	if i := slices.IndexFunc(n.Items, refersToPath); i >= 0 {
		c.out.noteSetting("$PATH in PATH", n.Items[i].Pos, shortFormsSince)
	}
}

// unexpandedPath is the message for a further $ in the variable PATH.
const unexpandedPath = "only $PATH is expanded in the value of PATH, and only once"

// hasUnexpandedPath reports whether a variable is PATH, and seems to refer to a different variable.
func hasUnexpandedPath(name, value string) bool {
	return name == "PATH" && strings.Contains(jobspec.ExpandPath(value, ""), "$")
}

// noteUnexpandedPath notes such a variable among the items of environment. Crontabs have their own warning.
func (b *jobBuilder) noteUnexpandedPath(items []*tree.Node) {
	for _, item := range items {
		if hasUnexpandedPath("PATH", textOr(writtenPath(item), "")) {
			b.Add(item.Pos, Diagnostic{Severity: Note, Key: "environment", Message: unexpandedPath, Hint: "write the directories themselves", HideLine: true})
		}
	}
}
