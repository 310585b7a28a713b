package syntax

import (
	"fmt"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// Limits of one file, far above real use. They bound the memory of a load before the file is
// parsed.
const (
	MaxValues = 2 << 20 // values of one file, and values that its aliases expand to
	MaxDepth  = 100     // of nesting; the schema needs six levels
)

var tooDeep = fmt.Sprintf("the file is nested deeper than the limit of %d levels", MaxDepth)

// CheckText rejects control characters, files with too many values and, except in crontabs, invalid UTF-8.
func CheckText(src *tree.Source) diag.Diagnostics {
	text, valid := src.Text, src.Dialect == tree.Crontab || utf8.Valid(src.Text)
	for i := 0; i < len(text) && !valid; {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size == 1 {
			return diag.OneError(src.Position(i), fmt.Sprintf("byte %#x is not UTF-8", text[i]), "save the file as UTF-8")
		}
		i += size
	}
	values := 1 // estimated by their separators
	for i, c := range text {
		switch {
		case c == '\n', c == ',', c == ':', c == '[', c == '{', c == ' ' && i > 0 && text[i-1] == '-':
			if values++; values > MaxValues {
				return diag.OneError(src.Position(i), fmt.Sprintf("the file has more than the limit of %d values, lines and brackets in total", MaxValues), "split it")
			}
		case c < ' ' && c != '\r' && c != '\t', c == 0x7f:
			return diag.OneError(src.Position(i), fmt.Sprintf("control character %#x", c), "remove it")
		}
	}
	return nil
}

// treeBuilder is the state that the converters from YAML and HCL to nodes have in common.
type treeBuilder struct {
	src      *tree.Source
	problems diag.Diagnostics
	index    map[mappingKey]int // of the entries after the first scannedKeys of each mapping
}

type mappingKey struct {
	mapping *tree.Node
	key     string
}

// scannedKeys is the size of a mapping up to which a scan is cheaper than an index.
const scannedKeys = 20

// fail records a syntax error, and returns a placeholder for the value.
func (b *treeBuilder) fail(at tree.Pos, message, hint string) *tree.Node {
	if len(b.problems) < diag.MaxDiagnostics {
		b.problems = append(b.problems, diag.ErrorAt(at, message, hint))
	}
	return &tree.Node{Pos: at, Bad: true}
}

// append adds an entry to a mapping that does not have its key.
func (b *treeBuilder) append(n *tree.Node, e tree.Entry) {
	if len(n.Entries) >= scannedKeys {
		b.index[mappingKey{n, e.Key}] = len(n.Entries)
	}
	n.Entries = append(n.Entries, e)
}

// find is Node.Find in constant time, for a mapping that append has filled.
func (b *treeBuilder) find(n *tree.Node, key string) *tree.Entry {
	if len(n.Entries) <= scannedKeys {
		return n.Find(key)
	}
	if i, ok := b.index[mappingKey{n, key}]; ok {
		return &n.Entries[i]
	}
	return tree.MappingOf(n.Pos, n.Entries[:scannedKeys]...).Find(key)
}
