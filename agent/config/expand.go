package config

import (
	"os"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// maxExpansion is how many bytes variables may add to a configuration.
const maxExpansion = 1 << 20

var variableReference = lazyregexp.New(`\$\{[A-Za-z_][A-Za-z0-9_]*\}`)

// expanded returns a value with ${NAME} replaced by the agent's variables, except in secrets and
// reports. It copies the nodes, because YAML anchors may share them with jobs.
func (r *fileReader) expanded(n *tree.Node, f *field) *tree.Node {
	if f == nil || f == reportKeys || f.secret() && f.kind != freeMapKind {
		return n
	}
	if n.Kind != tree.Scalar {
		f = f.compound()
	}
	if n.Kind != f.nodeKind() {
		return n // the checker reports it
	}
	out := n.Clone()
	out.Text = r.expandedText(n, f)
	for i, item := range n.Items {
		out.Items[i] = r.expanded(item, f.elem)
	}
	for i, e := range n.Entries {
		k := f.key(e.Key)
		if f.kind == freeMapKind {
			k = freeValue
		}
		out.Entries[i].Value = r.expanded(e.Value, k)
	}
	return out
}

func (r *fileReader) expandedText(n *tree.Node, f *field) string {
	return variableReference().ReplaceAllStringFunc(n.Text, func(reference string) string {
		name := reference[2 : len(reference)-1]
		value, set := os.LookupEnv(name)
		switch {
		case !set:
			r.Warn(n.Pos, f.name, "the variable "+diag.Quote(name)+" is not set, so it is not expanded", "set it in the agent's environment")
		case r.expansion+len(value) > maxExpansion:
			r.Fail(n.Pos, f.name, "variables add more than 1 MiB to the configuration", "use fewer or shorter variables")
		default:
			r.expansion += len(value)
			return value
		}
		return reference
	})
}
