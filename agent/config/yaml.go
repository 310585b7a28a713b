package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
)

// Limits of one file, far above real use. They bound the memory of a load before the file is
// parsed.
const (
	MaxFileSize = 32 << 20 // bytes
	maxValues   = 2 << 20  // values of one file, and values that its aliases expand to
)

// syntaxError returns an error that prevents a file from being parsed.
func syntaxError(at pos, message, hint string) Diagnostic {
	return Diagnostic{Severity: Error, Message: message, Hint: hint, at: at, strict: true}
}

// problems returns a list of one syntax error.
func problems(at pos, message, hint string) Diagnostics {
	return Diagnostics{syntaxError(at, message, hint)}
}

// parseYAML reads one YAML document. It returns nil without problems for a file that
// holds nothing but comments.
func parseYAML(src *source) (*node, Diagnostics) {
	if ps := checkText(src); ps != nil {
		return nil, ps
	}
	loader, err := yaml.NewLoader(bytes.NewReader(src.text))
	if err != nil {
		return nil, problems(pos{src: src}, err.Error(), "")
	}
	var doc yaml.Node
	switch err := loader.Load(&doc); {
	case errors.Is(err, io.EOF):
		return nil, nil
	case err != nil:
		return nil, Diagnostics{yamlProblem(src, err)}
	}
	var second yaml.Node
	switch err := loader.Load(&second); {
	case errors.Is(err, io.EOF):
	case err != nil:
		return nil, Diagnostics{yamlProblem(src, err)}
	default:
		return nil, problems(pos{src, int32(second.Line), int32(second.Column)}, "unexpected second YAML document",
			"only one document per file is supported: remove the --- or split the file")
	}
	c := yamlConverter{src: src, sizes: map[*yaml.Node]int{}, shared: map[*yaml.Node]*node{}}
	if len(doc.Content) == 0 {
		return nil, nil
	}
	root := doc.Content[0]
	if root.Kind == yaml.ScalarNode && root.Value == "" && root.Style == 0 && root.Anchor == "" {
		return nil, nil // nothing but ---
	}
	n, _ := c.convert(root)
	if c.broken {
		return nil, c.problems
	}
	return n, c.problems
}

// checkText rejects invalid UTF-8, control characters and files with too many values.
func checkText(src *source) Diagnostics {
	text := src.text
	if !utf8.Valid(text) {
		for i := 0; i < len(text); {
			r, size := utf8.DecodeRune(text[i:])
			if r == utf8.RuneError && size == 1 {
				return problems(src.place(i), "byte 0x"+strconv.FormatUint(uint64(text[i]), 16)+" is not UTF-8", "save the file as UTF-8")
			}
			i += size
		}
	}
	for i, c := range text {
		if c < ' ' && c != '\n' && c != '\r' && c != '\t' || c == 0x7f {
			return problems(src.place(i), "control character 0x"+strconv.FormatUint(uint64(c), 16), "remove it")
		}
	}
	values := 1
	for _, sep := range []string{"\n", ",", ":", "[", "{", "- "} {
		values += bytes.Count(text, []byte(sep))
	}
	if values > maxValues {
		return problems(pos{src: src}, "the file contains too many values", "split it")
	}
	return nil
}

// yamlProblem turns a syntax error of the YAML library into a problem with a hint. Below the
// key of a secret, what looks like a key may be a part of it.
func yamlProblem(src *source, err error) Diagnostic {
	p := explainYAML(src, err)
	p.hidden = src.belowSecret(int(p.at.line))
	return p
}

func explainYAML(src *source, err error) Diagnostic {
	var le *yaml.LoadError
	if !errors.As(err, &le) {
		return syntaxError(pos{src: src}, "invalid YAML: "+err.Error(), "")
	}
	at := pos{src, int32(le.Mark.Line), int32(le.Mark.Column)}
	if strings.HasPrefix(le.ContextMsg, "while scanning an alias") || strings.HasPrefix(le.ContextMsg, "while scanning a quoted scalar") {
		at = pos{src, int32(le.ContextMark.Line), int32(le.ContextMark.Column)}
	}
	if at.line == 0 {
		at = pos{src: src}
	}
	line, rest := src.line(int(at.line)), at.rest()
	indented := strings.TrimLeft(line, " ")
	switch {
	case strings.HasPrefix(indented, "\t") && (strings.HasPrefix(rest, "\t") || strings.Contains(le.Message, "tab")):
		at.column = int32(len(line)-len(indented)) + 1
		return syntaxError(at, "this line is indented with a tab", "indent with spaces: YAML does not allow tabs here")
	case strings.HasPrefix(rest, "*"):
		if i := strings.IndexByte(line, '*'); i >= 0 { // an alias may end before what is wrong
			at.column = int32(utf8.RuneCountInString(line[:i])) + 1
		}
		return syntaxError(at, "a value that begins with * is an alias in YAML", "put it in quotes, e.g. \"* * * * *\"")
	case strings.HasPrefix(le.Message, "unknown anchor"):
		return syntaxError(at, le.Message, "define it above with &, or put the value in quotes")
	case strings.HasPrefix(rest, "@"), strings.HasPrefix(rest, "%"), strings.HasPrefix(rest, "`"):
		return syntaxError(at, "a value cannot begin with "+rest[:1]+" in YAML", "put it in quotes")
	}
	if odd, name := unicodeSpace(src, at.line); name != "" {
		return syntaxError(odd, "unexpected invisible "+name, "replace it with a plain space, or remove it")
	}
	switch {
	case strings.HasPrefix(le.Message, "mapping values are not allowed"):
		return syntaxError(at, "a key is not expected here", "check the indentation, or put a value that contains \": \" in quotes")
	case strings.HasPrefix(le.Message, "did not find expected key"), strings.HasPrefix(le.Message, "did not find expected '-' indicator"),
		strings.HasPrefix(le.Message, "did not find expected <document start>"):
		return syntaxError(at, "unexpected content after the previous line", "check the indentation and the quotes of the lines before")
	case strings.HasPrefix(le.ContextMsg, "while scanning a quoted scalar") && strings.Contains(le.Message, "end of stream"):
		return syntaxError(at, "unclosed quote", "close it")
	case strings.HasPrefix(le.Message, "found unknown escape character"):
		return syntaxError(at, "unknown escape sequence in a double-quoted string", "write \\\\ for a backslash, or use single quotes")
	case strings.Contains(le.Message, "incompatible YAML document"):
		return syntaxError(at, "this %YAML directive is not supported", "remove the line")
	}
	message := le.Message
	if le.ContextMsg != "" {
		message = le.ContextMsg + ": " + message
	}
	return syntaxError(at, message, "")
}

// unicodeSpace finds a Unicode space or format character in a line or the one above. YAML does not treat
// these as whitespace.
func unicodeSpace(src *source, line int32) (at pos, name string) {
	for _, n := range []int32{line - 1, line} {
		for i, r := range []rune(src.line(int(n))) {
			if r > '~' && (unicode.Is(unicode.Zs, r) || unicode.Is(unicode.Cf, r)) {
				return pos{src, n, int32(i) + 1}, fmt.Sprintf("character %U", r)
			}
		}
	}
	return pos{}, ""
}

// yamlConverter turns YAML nodes into neutral ones.
type yamlConverter struct {
	src      *source
	problems Diagnostics
	depth    int
	open     []*yaml.Node // the nodes above the current one, to see cycles
	shared   map[*yaml.Node]*node
	sizes    map[*yaml.Node]int // values that an anchored node expands to
	expanded int
	broken   bool // the tree is incomplete and must not be validated
}

// maxDepth bounds the nesting of a file; the schema needs six levels.
const maxDepth = 100

func (c *yamlConverter) fail(n *yaml.Node, message, hint string) {
	if len(c.problems) < maxDiagnostics {
		c.problems = append(c.problems, syntaxError(c.pos(n), message, hint))
	}
}

func (c *yamlConverter) pos(n *yaml.Node) pos {
	return pos{c.src, int32(n.Line), int32(n.Column)}
}

// convert returns the neutral node and the number of values in it with every alias
// written out. It returns an empty scalar for what it refuses.
func (c *yamlConverter) convert(n *yaml.Node) (*node, int) {
	if n.Anchor != "" {
		if done, ok := c.shared[n]; ok {
			return done, c.sizes[n]
		}
	}
	out := &node{pos: c.pos(n)}
	size := 1
	switch {
	case n.Style&yaml.TaggedStyle == 0:
	case n.Kind == yaml.ScalarNode && !strings.HasPrefix(n.Tag, "!!") && n.Value == "":
		c.fail(n, "a value that begins with ! is a tag in YAML", `put it in quotes, e.g. "!gpu"`)
		out.bad = true
	default:
		c.fail(n, "the tag "+quote(n.Tag)+" is not supported", "remove it: each key has a fixed type")
	}
	if c.depth >= maxDepth {
		c.fail(n, "the file is nested too deeply", "")
		c.broken = true
		return out, size
	}
	if n.Anchor != "" {
		c.open = append(c.open, n)
		defer func() { c.open = c.open[:len(c.open)-1] }()
	}
	c.depth++
	defer func() { c.depth-- }()
	switch n.Kind {
	case yaml.ScalarNode:
		out.text = n.Value
	case yaml.SequenceNode:
		out.kind = list
		out.items = make([]*node, 0, len(n.Content))
		for _, item := range n.Content {
			v, s := c.convert(item)
			out.items = append(out.items, v)
			size = min(size+s, maxValues+1)
		}
	case yaml.MappingNode:
		out.kind = mapping
		size = c.mapping(n, out)
	case yaml.AliasNode:
		return c.alias(n)
	}
	if n.Anchor != "" {
		c.shared[n], c.sizes[n] = out, size
	}
	return out, size
}

// alias returns the anchored node itself: nothing is copied, but what it expands to
// is counted, because every walk of the tree visits all of it.
func (c *yamlConverter) alias(n *yaml.Node) (*node, int) {
	if slices.Contains(c.open, n.Alias) {
		c.fail(n, "the alias *"+n.Value+" refers to itself", "")
		c.broken = true
		return &node{pos: c.pos(n)}, 1
	}
	out, size := c.convert(n.Alias)
	if c.expanded <= maxValues {
		if c.expanded += size; c.expanded <= maxValues {
			return out, size
		}
		c.fail(n, "the aliases of this file expand to too many values", "")
	}
	c.broken = true
	return &node{pos: c.pos(n)}, 1
}

func (c *yamlConverter) mapping(n *yaml.Node, out *node) int {
	size := 1
	out.entries = make([]entry, 0, len(n.Content)/2)
	var places map[string]int // lines of the keys, only for mappings too long to scan
	if len(n.Content) > 2*scannedKeys {
		places = make(map[string]int, len(n.Content)/2)
	}
	var merges []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := n.Content[i], n.Content[i+1]
		if k.Kind == yaml.AliasNode {
			k = k.Alias
		}
		if k.Kind != yaml.ScalarNode {
			c.fail(n.Content[i], "a key must be a string", "put a value that begins with [ or { in quotes")
			continue
		}
		if k.Style&yaml.TaggedStyle != 0 {
			c.fail(k, "the tag "+quote(k.Tag)+" is not supported", "remove it")
			continue
		}
		first := places[k.Value]
		if places == nil {
			if e := out.find(k.Value); e != nil {
				first = int(e.pos.line)
			}
		}
		if first > 0 {
			name := "this key"
			if plainKey(k.Value) {
				name = "the key " + quote(k.Value)
			}
			c.fail(n.Content[i], name+" is already defined at line "+strconv.Itoa(first), "keep one of the two")
			continue
		}
		if k.Tag == "!!merge" {
			merges = append(merges, v)
			if len(merges) > 1 {
				c.fail(n.Content[i], "the merge key << is repeated", "merge several mappings with one list: <<: [*a, *b]")
			}
			continue
		}
		value, s := c.convert(v)
		size = min(size+s+1, maxValues+1)
		out.entries = append(out.entries, entry{k.Value, c.pos(n.Content[i]), value})
		if places != nil {
			places[k.Value] = n.Content[i].Line
		}
	}
	for _, m := range merges {
		size = min(size+c.merge(m, out), maxValues+1)
	}
	return size
}

// merge adds the keys of a merge value that the mapping does not have itself. Of
// several mappings the earlier one wins.
func (c *yamlConverter) merge(n *yaml.Node, out *node) int {
	value, size := c.convert(n)
	have := make(map[string]bool, len(out.entries))
	for _, e := range out.entries {
		have[e.key] = true
	}
	for _, part := range value.oneOrMany() {
		if part.kind != mapping {
			c.fail(n, "the merge key << needs a mapping or a list of mappings", "write <<: *name")
			continue
		}
		for _, e := range part.entries {
			if !have[e.key] {
				have[e.key] = true
				out.entries = append(out.entries, e)
			}
		}
	}
	return size
}
