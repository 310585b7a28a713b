package syntax

import (
	"cmp"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// HCLKey describes a key of the schema as far as the HCL parser must know it. Unlike YAML, an HCL file does not show
// the structure of its values: a block may be a mapping or one element of a list, and its label is the value of a key.
type HCLKey struct {
	Name    string // in the tree, and in YAML
	HCLName string
	Form    Form

	Keys     []*HCLKey // all that may be written in a mapping
	Elem     *HCLKey   // the elements of a list, or the values of a FreeMapForm; nil: none, or strings
	Item     *HCLKey   // the elements if the value is written as a list; nil: any
	Compound *HCLKey   // the list or mapping that may be written in place of a scalar; nil: the key itself

	// Block is the type of a block that stands for the mapping, or for one element of the list. Label is the key whose
	// value is the label of that block.
	Block, Label string
	Offered      []string // the types of blocks in the mapping that hints name

	Pairs      bool // a list of {key, value} that is written as a mapping
	Keyed      bool // a list that may be written as a mapping, whose keys are the labels of the elements
	LabelOnly  bool // a list whose elements have nothing but their label, and may be written as strings
	Long       bool // a top-level list for which the limit of tokens applies to each element
	TakesCall  bool // the value may be a call of env or file
	HasSources bool // a mapping whose key value may be a call of env or file
}

// Form is the type of a key's value.
type Form uint8

// The forms that the HCL parser distinguishes.
const (
	PlainForm   Form = iota // a scalar, or a mapping with fixed keys
	AnyForm                 // anything at all
	FreeMapForm             // a mapping with free keys
	ListForm                // a list of Elem
	SecretForm              // a mapping with the source of a secret, for which a string may be written
)

// anyValue accepts any value.
var anyValue = &HCLKey{Form: AnyForm}

func (k *HCLKey) listElem() *HCLKey { return cmp.Or(k.Item, anyValue) }
func (k *HCLKey) compound() *HCLKey { return cmp.Or(k.Compound, k) }

// spelledKey returns the key of a mapping that is written as name in the given language, or nil.
func (k *HCLKey) spelledKey(name string, d tree.Dialect) *HCLKey {
	for _, key := range k.Keys {
		if d == tree.HCL && key.HCLName == name || d == tree.YAML && key.Name == name {
			return key
		}
	}
	return nil
}
