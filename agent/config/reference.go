package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
)

// Key is one key of the configuration as the schema has it, for documentation.
type Key struct {
	Name string // as YAML files spell it
	HCL  string // as HCL files spell it
	// Block is the HCL block that stands for the mapping, or for one element of the
	// list; Label is the key that the block's label holds. Both may be "".
	Block, Label string
	// Pairs is true if HCL writes the list of keys and values as name = value.
	Pairs bool
	// FreeNames is true if the user chooses the names in the mapping. Keys then describes each of its values.
	FreeNames bool

	// Long is the path of the key that this short key stands for, from the same mapping. It is "" for other keys.
	Long string
	// IsURL is true if a URL, or a secret that contains one, may be written as the value.
	IsURL bool

	Type     string  // for display, e.g. "whole number"
	Default  *string // the value if the key is absent; nil: none, or see its Keys
	Required bool    // wherever the mapping around it is written
	Keys     []Key   // of a mapping, or of the elements of a list
	Doc
}

// Schema lists the keys of the top level, each with those below it. It omits the short keys.
func Schema() []Key { return describeKeys(fileKeys, false) }

// SchemaWithShortKeys is like Schema, but has each short key in front of the key that contains its long form.
func SchemaWithShortKeys() []Key { return describeKeys(fileKeys, true) }

func describeKeys(f *field, withShort bool) []Key {
	if f == nil || f.kind == secretKind {
		return nil
	}
	var keys []Key
	for _, k := range f.keys {
		for _, short := range f.short {
			if withShort && short.longPath[0] == k.name {
				keys = append(keys, describeKey(short, withShort))
			}
		}
		keys = append(keys, describeKey(k, withShort))
	}
	return slices.Concat(keys, describeKeys(f.elem, withShort), describeKeys(f.other, withShort))
}

func describeKey(k *field, withShort bool) Key {
	d := Key{Name: k.name, HCL: k.hclName, Block: k.block, Label: k.label, Pairs: k.pairs, FreeNames: k.kind == freeMapKind, Type: typeName(k),
		Long: strings.Join(k.longPath, "."), IsURL: k.plain || k.bare != nil || k.listsSecrets(),
		Default: k.shownDefault(), Required: k.required, Keys: describeKeys(k, withShort), Doc: k.page}
	if d.Limits == "" && k.bounds.high != 0 {
		d.Limits = strings.Replace(k.bounds.numbers("> ", "≥ "), "-", "−", 1)
	}
	return d
}

// typeName returns the type shown in the reference.
func typeName(f *field) string {
	switch {
	case f.kind == enumKind:
		return diag.OrList(f.enum)
	case f.pairs:
		return "mapping, or list of mappings"
	case f.kind == listKind && f.elem.kind != enumKind && f.elem.kind != textKind:
		return "list of " + typeName(f.elem) + "s"
	case f.kind == freeMapKind && f.elem != nil && f.elem.kind == listKind:
		return "mapping of lists"
	case f.kind == freeMapKind && f.elem != nil:
		return "mapping of " + strings.ReplaceAll(typeName(f.elem), " or ", "s or ") + "s"
	case f.several != nil:
		return typeName(f.several.elem) + ", or a list of them"
	case f.kind == eitherKind:
		return typeName(f.elem) + " or " + typeName(f.other)
	}
	return kindNames[f.kind].page
}
