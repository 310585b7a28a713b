package config

import (
	"sync"

	"github.com/yacron2/yacron2/agent/config/syntax"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
)

// readHCL parses an HCL file of the configuration.
func readHCL(src *tree.Source) (*tree.Node, Diagnostics) {
	return syntax.ParseHCL(src, hclSchema(), func(from, to int) bool { return hides(src, from, to) })
}

// hclSchema returns fileKeys in the form that the HCL parser needs.
var hclSchema = sync.OnceValue(func() *syntax.HCLKey { return hclKeys{}.of(fileKeys) })

// hclForms has the kinds of values that the HCL parser treats differently from others.
var hclForms = map[valueKind]syntax.Form{anyKind: syntax.AnyForm, freeMapKind: syntax.FreeMapForm, listKind: syntax.ListForm, secretKind: syntax.SecretForm}

// hclKeys has the fields that are already converted. The schema uses some of them in several places.
type hclKeys map[*field]*syntax.HCLKey

// of converts a field and all fields below it. f may be nil.
func (done hclKeys) of(f *field) *syntax.HCLKey {
	if f == nil || done[f] != nil {
		return done[f]
	}
	k := &syntax.HCLKey{
		Name: f.name, HCLName: f.hclName, Form: hclForms[f.kind],
		Block: f.block, Label: f.label, Pairs: f.pairs, Keyed: f.keyed,
		LabelOnly:  f.label != "" && len(f.listElem().keys) == 1,
		Long:       f == fileKeys.key("jobs"),
		TakesCall:  f.kind == secretKind || f.listsSecrets() || f.bare != nil,
		HasSources: f.key("fromEnvVar") != nil,
	}
	done[f] = k
	k.Keys = lists.Map(f.writable(), done.of)
	k.Elem = done.of(f.elem)
	k.Item = done.of(f.listElem())
	k.Compound = done.of(f.other)
	for _, offered := range f.offered() {
		if offered.block != "" {
			k.Offered = append(k.Offered, offered.block)
		}
	}
	return k
}
