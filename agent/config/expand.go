package config

import (
	"os"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// maxExpansion is how many bytes variables may add to a configuration.
const maxExpansion = 1 << 20

var variableReference = lazyregexp.New(`\$\{[A-Za-z_][A-Za-z0-9_]*\}`)

// expanded returns a value with ${NAME} replaced by the agent's variables, except in secrets and
// reports. It copies the nodes, because YAML anchors may share them with jobs.
func (r *fileReader) expanded(n *node, f *field) *node {
	if f == nil || f == reportKeys || f.secret() && f.kind != freeMapKind {
		return n
	}
	if n.kind != scalar {
		f = f.compound()
	}
	if n.kind != f.nodeKind() {
		return n // the checker reports it
	}
	out := n.clone()
	out.text = r.expandedText(n, f)
	for i, item := range n.items {
		out.items[i] = r.expanded(item, f.elem)
	}
	for i, e := range n.entries {
		k := f.key(e.key)
		if f.kind == freeMapKind {
			k = freeValue
		}
		out.entries[i].value = r.expanded(e.value, k)
	}
	return out
}

func (r *fileReader) expandedText(n *node, f *field) string {
	return variableReference().ReplaceAllStringFunc(n.text, func(reference string) string {
		name := reference[2 : len(reference)-1]
		value, set := os.LookupEnv(name)
		switch {
		case !set:
			r.warn(n.pos, f.name, "the variable "+quote(name)+" is not set, so it is not expanded", "set it in the agent's environment")
		case r.expansion+len(value) > maxExpansion:
			r.fail(n.pos, f.name, "variables add more than 1 MiB to the configuration", "use fewer or shorter variables")
		default:
			r.expansion += len(value)
			return value
		}
		return reference
	})
}
