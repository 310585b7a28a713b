package syntax

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// maxHCLSize bounds an HCL file, in bytes.
const maxHCLSize = 8 << 20

// ParseHCL reads one HCL file. It accepts only strings, numbers, lists, objects, and the functions env
// and file for secrets. The template sequences ${ and %{ are rejected with a hint on escaping.
//
// schema describes the top level of the file. hides reports whether the text between two offsets may be a secret, which
// messages must not quote.
//
// To bound the memory for tokens, the file is parsed in parts, up to the first with a syntax error.
func ParseHCL(src *tree.Source, schema *HCLKey, hides func(from, to int) bool) (*tree.Node, diag.Diagnostics) {
	// As in YAML, lines end in LF: a shell would take the CR of a heredoc for a part of the command.
	src.Text = bytes.ReplaceAll(tree.UnixLines(src.Text), []byte("\r\n"), []byte("\n"))
	if len(src.Text) > maxHCLSize {
		return nil, diag.OneError(tree.Pos{Src: src}, "the file is larger than "+strconv.Itoa(maxHCLSize>>20)+" MiB", "split it")
	}
	if i := looksLikeYAML().FindSubmatchIndex(src.Text); i != nil {
		return nil, diag.OneError(src.Position(i[2]), "this is not HCL", "if it is YAML, rename it to end in .yaml")
	}
	ends, ps := splitHCL(src, schema, HCLPartSize)
	if ps == nil {
		ps = CheckText(src)
	}
	if ps != nil {
		return nil, ps
	}
	c := hclConverter{src: src, index: map[mappingKey]int{}, hides: hides}
	root, start := tree.MappingOf(tree.Pos{Src: src, Line: 1, Column: 1}), 0
	for _, end := range ends {
		converted := c.problems // these do not stop the parser
		c.problems = nil
		body := c.parse(start, end)
		if body == nil {
			return nil, c.problems
		}
		c.problems, start = converted, end
		c.fill(root, body, schema)
	}
	return root, c.problems
}

// parse returns the syntax tree of a part of the file, or nil after reporting its errors.
func (c *hclConverter) parse(start, end int) *hclsyntax.Body {
	text, from := c.src.Text[start:end], hcl.Pos{Line: int(c.src.Position(start).Line), Column: 1, Byte: start}
	tokens, _ := hclsyntax.LexConfig(text, c.src.Name, from)
	if c.tokens(tokens); len(c.problems) > 0 {
		return nil
	}
	file, ds := hclsyntax.ParseConfig(text, c.src.Name, from)
	for _, d := range ds {
		if d.Severity == hcl.DiagError {
			c.diagnostic(d)
		}
	}
	body, _ := file.Body.(*hclsyntax.Body)
	if len(c.problems) > 0 {
		return nil
	}
	return body
}

// hclConverter turns the syntax tree of an HCL file into nodes.
type hclConverter struct {
	treeBuilder
	hides func(from, to int) bool
}

func (c *hclConverter) pos(r hcl.Range) tree.Pos {
	return c.src.Position(min(r.Start.Byte, len(c.src.Text)))
}

// textOf returns the source text of a range.
func (c *hclConverter) textOf(r hcl.Range) string {
	return string(c.src.Text[min(r.Start.Byte, len(c.src.Text)):min(r.End.Byte, len(c.src.Text))])
}

// spacedHeredoc matches the beginning of a heredoc that HCL does not recognise, because a space follows.
var spacedHeredoc = lazyregexp.New(`^<<-?[\w-]+[\s\pZ\p{Cf}]`)

// tokens rejects templates and operators.
func (c *hclConverter) tokens(tokens hclsyntax.Tokens) {
	for i := 0; i < len(tokens); i++ {
		t := &tokens[i]
		switch t.Type {
		case hclsyntax.TokenTemplateInterp, hclsyntax.TokenTemplateControl:
			i = c.template(tokens, i)
		case hclsyntax.TokenApostrophe:
			c.fail(c.pos(t.Range), "HCL strings need double quotes", "")
			i = endOfLine(tokens, i)
		case hclsyntax.TokenMinus, hclsyntax.TokenStar, hclsyntax.TokenSlash, hclsyntax.TokenPlus, hclsyntax.TokenPercent, hclsyntax.TokenDot,
			hclsyntax.TokenEqualOp, hclsyntax.TokenNotEqual, hclsyntax.TokenLessThan, hclsyntax.TokenLessThanEq,
			hclsyntax.TokenGreaterThan, hclsyntax.TokenGreaterThanEq, hclsyntax.TokenAnd, hclsyntax.TokenOr, hclsyntax.TokenBang,
			hclsyntax.TokenQuestion, hclsyntax.TokenEllipsis, hclsyntax.TokenFatArrow, hclsyntax.TokenDoubleColon:
			if t.Type == hclsyntax.TokenMinus && i+1 < len(tokens) && tokens[i+1].Type == hclsyntax.TokenNumberLit {
				continue // a negative number
			}
			if t.Type == hclsyntax.TokenLessThan && spacedHeredoc().MatchString(c.pos(t.Range).Rest()) {
				c.fail(c.pos(t.Range), "the marker of this heredoc is followed by a space", "end the line right after the marker")
				return // the lines of the heredoc would be further errors
			}
			c.fail(c.pos(t.Range), diag.Quote(string(t.Bytes))+" is not expected here: expressions are not supported", "put strings in double quotes")
			i = endOfLine(tokens, i)
		}
	}
}

// endOfLine returns the index of the last token on a line, so that each line gets one error.
func endOfLine(tokens hclsyntax.Tokens, i int) int {
	for i+1 < len(tokens) && tokens[i+1].Type != hclsyntax.TokenNewline && tokens[i+1].Type != hclsyntax.TokenEOF {
		i++
	}
	return i
}

// template reports a template sequence and returns the token that ends it.
func (c *hclConverter) template(tokens hclsyntax.Tokens, i int) int {
	first := tokens[i]
	end := i
	for open := 1; open > 0 && end+1 < len(tokens); {
		switch end++; tokens[end].Type {
		case hclsyntax.TokenTemplateInterp, hclsyntax.TokenTemplateControl:
			open++
		case hclsyntax.TokenTemplateSeqEnd:
			open--
		}
	}
	if len(c.problems) >= diag.MaxDiagnostics {
		return end
	}
	at := c.pos(first.Range)
	body := strings.TrimSuffix(string(first.Bytes), "~")
	text, _, _ := strings.Cut(c.textOf(hcl.RangeBetween(first.Range, tokens[end].Range)), "\n")
	if c.hides(first.Range.Start.Byte, first.Range.Start.Byte+len(text)) || len(text) > 60 {
		text = body + "…}"
	}
	c.fail(at, diag.Quote(text)+" is a template in HCL, and templates are not supported",
		"for the literal text write "+body[:1]+text+", with "+body[:1]+" doubled")
	return end
}

// looksLikeYAML matches a file that begins as YAML or JSON do, below its comments.
var looksLikeYAML = lazyregexp.New(`\A(?:[ \t]*(?:#[^\n]*)?\r?\n)*(---|\{|(?:include|defaults|jobs|web|cluster|logging):)`)

var firstSetAt = lazyregexp.New(`:(\d+),\d+`)

// diagnostic converts and records a parser error.
func (c *hclConverter) diagnostic(d *hcl.Diagnostic) {
	at := tree.Pos{Src: c.src}
	if d.Subject != nil {
		at = c.pos(*d.Subject)
	}
	if d.Summary == "Attribute redefined" && d.Subject != nil {
		line := "above"
		if m := firstSetAt().FindStringSubmatch(d.Detail); m != nil {
			line = "at line " + m[1]
		}
		c.fail(at, "the key "+diag.Quote(c.textOf(*d.Subject))+" is already defined "+line, "keep one of the two")
		return
	}
	detail, hint, _ := strings.Cut(d.Detail, ". ")
	message := strings.ToLower(d.Summary[:1]) + d.Summary[1:]
	if detail != "" {
		message += ": " + strings.TrimSuffix(detail, ".")
	}
	switch {
	case hint != "":
	case d.Summary == "Invalid argument name":
		hint = `use an object for quoted names: environment = { "A-B" = "c" }`
	case d.Summary == "Unterminated template string":
		hint = "close the quote, or put the heredoc's end marker on its own line"
	}
	c.fail(at, message, strings.TrimSuffix(hint, "."))
}

// body converts the body of a block to a mapping.
func (c *hclConverter) body(body *hclsyntax.Body, f *HCLKey, at tree.Pos) *tree.Node {
	out := tree.MappingOf(at)
	c.fill(out, body, f)
	return out
}

// fill adds the attributes and blocks of a body to a mapping.
func (c *hclConverter) fill(out *tree.Node, body *hclsyntax.Body, f *HCLKey) {
	parts := make([]hclsyntax.Node, 0, len(body.Attributes)+len(body.Blocks))
	for _, a := range body.Attributes {
		parts = append(parts, a)
	}
	for _, b := range body.Blocks {
		parts = append(parts, b)
	}
	slices.SortFunc(parts, func(a, b hclsyntax.Node) int { return cmp.Compare(a.Range().Start.Byte, b.Range().Start.Byte) })
	for _, part := range parts {
		switch p := part.(type) {
		case *hclsyntax.Attribute:
			key, value := c.attribute(p.Name, c.pos(p.NameRange), p.Expr, f)
			c.add(out, key, c.pos(p.NameRange), value)
		case *hclsyntax.Block:
			c.block(out, p, f)
		}
	}
	if len(out.Entries) > 0 {
		out.Pos = out.Entries[0].Pos
	}
}

// add appends a key, or reports it as a duplicate.
func (c *hclConverter) add(out *tree.Node, key string, at tree.Pos, value *tree.Node) {
	if first := c.find(out, key); first != nil {
		c.fail(at, "the key "+diag.Quote(key)+" is already defined at line "+strconv.Itoa(int(first.Pos.Line)), "keep one of the two")
		return
	}
	c.append(out, tree.Entry{Key: key, Pos: at, Value: value})
}

// attribute converts one name with its value. A secret's value may be a call of env or
// file, which is what the keys fromEnvVar and fromFile are in YAML.
func (c *hclConverter) attribute(name string, at tree.Pos, expr hclsyntax.Expression, f *HCLKey) (string, *tree.Node) {
	if f.Keyed { // The name is the label of an element.
		return name, c.value(expr, f.Elem)
	}
	k := f.spelledKey(name, tree.HCL)
	if camel := f.spelledKey(name, tree.YAML); k == nil && camel != nil {
		return name, c.fail(at, "the key "+diag.Quote(name)+" is written "+camel.HCLName+" in HCL", "")
	}
	call, isCall := expr.(*hclsyntax.FunctionCallExpr)
	switch {
	case isCall && f.Pairs:
		return name, c.source(call, at)
	case f.Pairs:
		return name, c.value(expr, f.Elem)
	case isCall && k != nil && k.Name == "value" && f.HasSources:
		source := c.source(call, at).Entries[0]
		return source.Key, source.Value
	case f.Form == FreeMapForm && f.Elem != nil:
		return name, c.value(expr, f.Elem)
	case k == nil: // free keys, or unknown ones
		return name, c.value(expr, anyValue)
	}
	return k.Name, c.value(expr, k)
}

// block converts a block: an element of a list, or a mapping.
func (c *hclConverter) block(out *tree.Node, b *hclsyntax.Block, f *HCLKey) {
	at := c.pos(b.TypeRange)
	labelAt := at // of the last label
	for _, r := range b.LabelRanges {
		labelAt = c.pos(r)
	}
	keys := f.Keys
	i := slices.IndexFunc(keys, func(k *HCLKey) bool { return k.Block == b.Type })
	switch {
	case f.Form == AnyForm || f.Pairs: // free keys
		inner := c.body(b.Body, f.listElem(), at)
		for i, label := range slices.Backward(b.Labels) {
			inner = tree.MappingOf(at, tree.Entry{Key: label, Pos: c.pos(b.LabelRanges[i]), Value: inner})
		}
		c.add(out, b.Type, at, inner)
		return
	case f.Form == FreeMapForm && f.Elem != nil && len(b.Labels) == 0:
		c.add(out, b.Type, at, c.body(b.Body, f.Elem.compound(), at))
		return
	case i < 0:
		c.unknownBlock(b, f, labelAt)
		return
	}
	k, form := keys[i], keys[i].compound()
	switch {
	case k.Label == "" && len(b.Labels) > 0:
		c.fail(labelAt, "the "+b.Type+" block takes no label", "write "+b.Type+" { ... }")
		return
	case k.Label != "" && len(b.Labels) != 1:
		c.fail(labelAt, "the "+b.Type+" block needs one label, its "+tree.SnakeCase(k.Label), "write "+b.Type+" \"...\" { ... }")
		return
	case k.Form == ListForm && !k.Pairs:
		form = k.Elem
	}
	value := c.body(b.Body, form, at)
	switch {
	case k.Pairs:
		value = tree.PairsOf(value)
	case k.Form == ListForm:
		item := tree.MappingOf(at)
		if k.Label != "" {
			item.Set(tree.TextEntry(k.Label, labelAt, b.Labels[0]))
		}
		for _, e := range value.Entries {
			c.add(item, e.Key, e.Pos, e.Value)
		}
		if e := c.find(out, k.Name); e != nil && e.Value.Kind == tree.List {
			e.Value.Items = append(e.Value.Items, item)
			return
		}
		value = &tree.Node{Kind: tree.List, Pos: at, Items: []*tree.Node{item}}
	}
	c.add(out, k.Name, at, value)
}

// unknownBlock reports a block that the schema does not have.
func (c *hclConverter) unknownBlock(b *hclsyntax.Block, f *HCLKey, labelAt tree.Pos) {
	name := b.Type
	if known := f.spelledKey(name, tree.HCL); known != nil {
		hint := "write " + known.HCLName + " = ..."
		if known.Block != "" {
			hint = "write one block for each: " + known.Block + " \"...\" { ... }"
		}
		c.fail(labelAt, diag.Quote(name)+" is not a block type", hint)
		return
	}
	hint := ""
	if len(f.Offered) > 0 {
		hint = diag.DidYouMean(name, f.Offered, "valid blocks: "+diag.AndList(f.Offered))
	}
	c.fail(c.pos(b.TypeRange), "unknown block "+c.shown(b.TypeRange), hint)
}

// shown returns a text of the file for a message, masked if it may belong to a secret.
func (c *hclConverter) shown(r hcl.Range) string {
	if c.hides(r.Start.Byte, r.End.Byte) {
		return diag.Quote(diag.Masked)
	}
	return diag.Quote(c.textOf(r))
}

// value converts an expression to a node for a key.
func (c *hclConverter) value(expr hclsyntax.Expression, k *HCLKey) *tree.Node {
	at := c.pos(expr.Range())
	text, ok := stringOf(expr)
	switch e := expr.(type) {
	case *hclsyntax.ParenthesesExpr:
		return c.value(e.Expression, k)
	case *hclsyntax.LiteralValueExpr:
		if ok = true; !e.Val.IsNull() {
			text = c.textOf(e.SrcRange)
		}
	case *hclsyntax.UnaryOpExpr:
		text, ok = strings.ReplaceAll(c.textOf(e.SrcRange), " ", ""), true
	case *hclsyntax.TupleConsExpr:
		return c.list(e, k, at)
	case *hclsyntax.ObjectConsExpr:
		return c.object(e, k, at)
	case *hclsyntax.FunctionCallExpr:
		if k.TakesCall {
			return c.source(e, at)
		}
		return c.fail(at, "a function cannot be called here", "env and file are only allowed for secrets, such as password, dsn, url and token")
	case *hclsyntax.ScopeTraversalExpr:
		name := c.shown(e.SrcRange)
		return c.fail(at, name+" is not a value", "put strings in double quotes: "+name)
	}
	switch {
	case !ok:
		return c.fail(at, "expected a literal value", "write a string, a number, true, false, a list or an object")
	case k.Form == SecretForm:
		return tree.MappingOf(at, tree.TextEntry("value", at, text))
	}
	return &tree.Node{Pos: at, Text: text}
}

func (c *hclConverter) list(e *hclsyntax.TupleConsExpr, k *HCLKey, at tree.Pos) *tree.Node {
	out := &tree.Node{Kind: tree.List, Pos: at, Items: make([]*tree.Node, 0, len(e.Exprs))}
	elem := k.listElem()
	for _, item := range e.Exprs {
		v := c.value(item, elem)
		if v.Kind == tree.Scalar && k.LabelOnly {
			// A block that has only a label can be written as a plain string.
			v = tree.MappingOf(v.Pos, tree.Entry{Key: k.Label, Pos: v.Pos, Value: v})
		}
		out.Items = append(out.Items, v)
	}
	return out
}

func (c *hclConverter) object(e *hclsyntax.ObjectConsExpr, k *HCLKey, at tree.Pos) *tree.Node {
	out := tree.MappingOf(at)
	for _, item := range e.Items {
		keyAt := c.pos(item.KeyExpr.Range())
		name, ok := objectKey(item.KeyExpr)
		if !ok {
			c.fail(keyAt, "a key must be an identifier or a string", "")
			continue
		}
		key, value := c.attribute(name, keyAt, item.ValueExpr, k.compound())
		c.add(out, key, keyAt, value)
	}
	if k.Pairs {
		return tree.PairsOf(out)
	}
	return out
}

// objectKey returns the name of an item of an object, if it is an identifier or a string.
func objectKey(expr hclsyntax.Expression) (string, bool) {
	if wrapped, ok := expr.(*hclsyntax.ObjectConsKeyExpr); ok && !wrapped.ForceNonLiteral {
		expr = wrapped.Wrapped
		if name := hcl.ExprAsKeyword(expr); name != "" {
			return name, true
		}
	}
	return stringOf(expr)
}

// stringOf returns the text of a quoted string or a heredoc.
func stringOf(expr hclsyntax.Expression) (string, bool) {
	if e, ok := expr.(*hclsyntax.TemplateExpr); ok {
		if v, ds := e.Value(nil); !ds.HasErrors() && v.Type() == cty.String && v.IsKnown() && !v.IsNull() {
			return v.AsString(), true
		}
	}
	return "", false
}

// source converts env("NAME") and file("path") to a mapping with the key of that source.
func (c *hclConverter) source(e *hclsyntax.FunctionCallExpr, at tree.Pos) *tree.Node {
	name := c.pos(e.NameRange)
	key := map[string]string{"env": "fromEnvVar", "file": "fromFile"}[e.Name]
	var value *tree.Node
	switch {
	case key == "":
		key, value = "value", c.fail(name, "unknown function "+diag.Quote(e.Name), "the functions are env and file")
	case len(e.Args) != 1 || e.ExpandFinal:
		value = c.fail(name, e.Name+" takes one string argument", "write "+e.Name+`("...")`)
	default:
		value = c.value(e.Args[0], anyValue)
	}
	return tree.MappingOf(at, tree.Entry{Key: key, Pos: at, Value: value})
}
