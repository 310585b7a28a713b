package syntax

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/loaderlimits"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
)

// ParseYAML reads one YAML document. It returns nil without problems for a file that
// holds nothing but comments.
func ParseYAML(src *tree.Source) (*tree.Node, diag.Diagnostics) {
	if ps := CheckText(src); ps != nil {
		return nil, ps
	}
	c := newYAMLConverter(src)
	root, err := c.document(bytes.NewReader(src.Text))
	if err != nil {
		return nil, diag.Diagnostics{explainYAML(src, err)}
	}
	return root, c.problems
}

// document converts the only document of a text. The error is one of the YAML library.
func (c *yamlConverter) document(text io.Reader) (*tree.Node, error) {
	var doc, second yaml.Node
	loader, err := yaml.NewLoader(text, yaml.WithPlugin(loaderlimits.New(loaderlimits.DepthValue(MaxDepth))))
	if err == nil {
		err = loader.Load(&doc)
	}
	if err == nil {
		err = loader.Load(&second)
	}
	switch {
	case err == nil:
		c.fail(c.pos(&second), "unexpected second YAML document", "only one document per file is supported: remove the --- or split the file")
		return nil, nil
	case !errors.Is(err, io.EOF):
		return nil, err
	case len(doc.Content) == 0:
		return nil, nil
	}
	root := doc.Content[0]
	if root.Kind == yaml.ScalarNode && root.Value == "" && root.Style == 0 && root.Anchor == "" {
		return nil, nil // nothing but ---
	}
	if n := c.convert(root, 0); !c.broken {
		return n, nil
	}
	return nil, nil
}

// explainYAML turns a syntax error of the YAML library into a problem with a hint.
func explainYAML(src *tree.Source, err error) diag.Diagnostic {
	le, ok := errors.AsType[*yaml.LoadError](err)
	if !ok {
		return diag.ErrorAt(tree.Pos{Src: src}, "invalid YAML: "+err.Error(), "")
	}
	at := tree.Pos{Src: src, Line: int32(le.Mark.Line), Column: int32(le.Mark.Column)}
	if strings.HasPrefix(le.ContextMsg, "while scanning an alias") || strings.HasPrefix(le.ContextMsg, "while scanning a quoted scalar") {
		at = tree.Pos{Src: src, Line: int32(le.ContextMark.Line), Column: int32(le.ContextMark.Column)}
	}
	if at.Line == 0 {
		at = tree.Pos{Src: src}
	}
	line, rest := src.Line(int(at.Line)), at.Rest()
	indented := strings.TrimLeft(line, " ")
	switch {
	case strings.HasPrefix(le.Message, "exceeded max depth"):
		return diag.ErrorAt(at, tooDeep, "")
	case strings.HasPrefix(indented, "\t") && (strings.HasPrefix(rest, "\t") || strings.Contains(le.Message, "tab")):
		at.Column = int32(len(line)-len(indented)) + 1
		return diag.ErrorAt(at, "this line is indented with a tab", "indent with spaces: YAML does not allow tabs here")
	case strings.HasPrefix(rest, "*"):
		if before, _, ok := strings.Cut(line, "*"); ok { // an alias may end before what is wrong
			at.Column = int32(utf8.RuneCountInString(before)) + 1
		}
		return diag.ErrorAt(at, "a value that begins with * is an alias in YAML", "put it in quotes, e.g. \"* * * * *\"")
	case strings.HasPrefix(le.Message, "unknown anchor"):
		return diag.ErrorAt(at, le.Message, "define the anchor earlier in the file with &, or put the value in quotes")
	case strings.HasPrefix(rest, "@"), strings.HasPrefix(rest, "%"), strings.HasPrefix(rest, "`"):
		return diag.ErrorAt(at, "a value cannot begin with "+rest[:1]+" in YAML", "put it in quotes")
	}
	if odd, name := unicodeSpace(src, at.Line); name != "" {
		return diag.ErrorAt(odd, "unexpected invisible "+name, diag.InvisibleHint)
	}
	switch {
	case strings.HasPrefix(le.Message, "mapping values are not allowed"):
		return diag.ErrorAt(at, "a key is not expected here", "check the indentation, or put a value that contains \": \" in quotes")
	case strings.HasPrefix(le.Message, "did not find expected key"), strings.HasPrefix(le.Message, "did not find expected '-' indicator"),
		strings.HasPrefix(le.Message, "did not find expected <document start>"):
		return diag.ErrorAt(at, "unexpected content after the previous line", "check the indentation and the quotes of the lines before")
	case strings.HasPrefix(le.ContextMsg, "while scanning a quoted scalar") && strings.Contains(le.Message, "end of stream"):
		return diag.ErrorAt(at, "unclosed quote", "close it")
	case strings.HasPrefix(le.Message, "found unknown escape character"):
		return diag.ErrorAt(at, "unknown escape sequence in a double-quoted string", "write \\\\ for a backslash, or use single quotes")
	case strings.Contains(le.Message, "incompatible YAML document"):
		return diag.ErrorAt(at, "this %YAML directive is not supported", "remove the line")
	case le.ContextMsg != "":
		return diag.ErrorAt(at, le.ContextMsg+": "+le.Message, "")
	}
	return diag.ErrorAt(at, le.Message, "")
}

// unicodeSpace finds a Unicode space or format character in a line or the one above. YAML does not treat
// these as whitespace.
func unicodeSpace(src *tree.Source, line int32) (at tree.Pos, name string) {
	for _, n := range []int32{line - 1, line} {
		for i, r := range []rune(src.Line(int(n))) {
			if readfile.Invisible(r) {
				return tree.Pos{Src: src, Line: n, Column: int32(i) + 1}, fmt.Sprintf("character %U", r)
			}
		}
	}
	return tree.Pos{}, ""
}

// yamlConverter turns YAML nodes into nodes.
type yamlConverter struct {
	treeBuilder
	anchors  map[*yaml.Node]*anchor
	values   int  // keys and values so far, with every alias written out
	expanded int  // those that come from aliases
	broken   bool // the tree is incomplete and must not be validated
}

func newYAMLConverter(src *tree.Source) *yamlConverter {
	return &yamlConverter{src: src, index: map[mappingKey]int{}, anchors: map[*yaml.Node]*anchor{}}
}

// anchor is a converted node that aliases can refer to.
type anchor struct {
	node   *tree.Node // nil during its conversion
	values int
}

func (c *yamlConverter) pos(n *yaml.Node) tree.Pos {
	return tree.Pos{Src: c.src, Line: int32(n.Line), Column: int32(n.Column)}
}

// abort is fail for errors after which the tree is not validated.
func (c *yamlConverter) abort(n *yaml.Node, message string) *tree.Node {
	c.broken = true
	return c.fail(c.pos(n), message, "")
}

// convert converts a node. One with an anchor is converted once, and shared by its aliases.
func (c *yamlConverter) convert(n *yaml.Node, depth int) *tree.Node {
	if n.Anchor == "" {
		return c.value(n, depth)
	}
	a, before := c.anchors[n], c.values
	if a == nil {
		a = &anchor{}
		c.anchors[n] = a
		a.node = c.value(n, depth)
		a.values = c.values - before
	}
	c.values = before + a.values
	return a.node
}

func (c *yamlConverter) value(n *yaml.Node, depth int) *tree.Node {
	out := &tree.Node{Pos: c.pos(n)}
	switch {
	case n.Style&yaml.TaggedStyle == 0:
	case n.Kind == yaml.ScalarNode && !strings.HasPrefix(n.Tag, "!!") && n.Value == "":
		out = c.fail(out.Pos, "a value that begins with ! is a tag in YAML", `put it in quotes, e.g. "!gpu"`)
	default:
		c.fail(out.Pos, "the tag "+diag.Quote(n.Tag)+" is not supported", "remove the YAML tag: each key has a fixed type")
	}
	switch {
	case depth >= MaxDepth:
		out = c.abort(n, tooDeep)
	case n.Kind == yaml.AliasNode:
		return c.alias(n, depth+1)
	case n.Kind == yaml.MappingNode:
		c.mapping(n, out, depth+1)
	case n.Kind == yaml.SequenceNode:
		out.Kind, out.Items = tree.List, make([]*tree.Node, len(n.Content))
		for i, item := range n.Content {
			out.Items[i] = c.convert(item, depth+1)
		}
	default:
		out.Text, out.Null = n.Value, n.Tag == "!!null"
	}
	c.values++
	return out
}

// alias returns the anchored node itself. Nothing is copied, but its values are counted, because every
// walk of the tree visits all of them.
func (c *yamlConverter) alias(n *yaml.Node, depth int) *tree.Node {
	if a := c.anchors[n.Alias]; a != nil && a.node == nil {
		return c.abort(n, "the alias *"+n.Value+" refers to itself")
	}
	if c.expanded > MaxValues {
		return &tree.Node{Pos: c.pos(n)} // already reported
	}
	before := c.values
	out := c.convert(n.Alias, depth)
	if c.expanded += c.values - before; c.expanded > MaxValues {
		return c.abort(n, "the aliases of this file expand to more than the limit of "+strconv.Itoa(MaxValues)+" values")
	}
	return out
}

func (c *yamlConverter) mapping(n *yaml.Node, out *tree.Node, depth int) {
	out.Kind, out.Entries = tree.Mapping, make([]tree.Entry, 0, len(n.Content)/2)
	var merges []*yaml.Node
	for pair := range slices.Chunk(n.Content, 2) {
		k, at := cmp.Or(pair[0].Alias, pair[0]), c.pos(pair[0])
		switch first := c.find(out, k.Value); {
		case k.Kind != yaml.ScalarNode:
			c.fail(at, "a key must be a string", "put a value that begins with [ or { in quotes")
		case k.Style&yaml.TaggedStyle != 0:
			c.fail(c.pos(k), "the tag "+diag.Quote(k.Tag)+" is not supported", "remove it")
		case first != nil:
			name := "this key"
			if diag.PlainKey(k.Value) {
				name = "the key " + diag.Quote(k.Value)
			}
			c.fail(at, name+" is already defined at line "+strconv.Itoa(int(first.Pos.Line)), "keep one of the two")
		case k.Tag == "!!merge":
			if merges = append(merges, pair[1]); len(merges) > 1 {
				c.fail(at, "the merge key << is repeated", "merge several mappings with one list: <<: [*a, *b]")
			}
		default:
			c.values++
			c.append(out, tree.Entry{Key: k.Value, Pos: at, Value: c.convert(pair[1], depth)})
		}
	}
	// A merge adds the keys that the mapping does not have yet.
	for _, m := range merges {
		for _, part := range c.convert(m, depth).OneOrMany() {
			if part.Kind != tree.Mapping {
				c.fail(c.pos(m), "the merge key << needs a mapping or a list of mappings", "write <<: *name")
			}
			for _, e := range part.Entries {
				if c.find(out, e.Key) == nil {
					c.append(out, e)
				}
			}
		}
	}
}
