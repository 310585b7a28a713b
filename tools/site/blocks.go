package main

import (
	"fmt"
	"html"

	"github.com/yuin/goldmark/ast"
	extast "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/util"

	"github.com/yacron2/yacron2/tools/hclform"
)

// blocks renders highlighted code, tabs for one example in several languages, and scrollable tables.
type blocks struct{ tabs int }

// RegisterFuncs registers the renderers of the block types that the site customises.
func (b *blocks) RegisterFuncs(r renderer.NodeRendererFuncRegisterer) {
	r.Register(ast.KindFencedCodeBlock, b.fenced)
	r.Register(ast.KindCodeBlock, b.indented)
	r.Register(ast.KindHeading, b.heading)
	r.Register(ast.KindHTMLBlock, skip) // comments for test/doctest and the search
	r.Register(extast.KindTable, b.table)
}

func skip(util.BufWriter, []byte, ast.Node, bool) (ast.WalkStatus, error) {
	return ast.WalkSkipChildren, nil
}

func (b *blocks) indented(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
	if entering {
		fmt.Fprintf(w, "<pre tabindex=\"0\"><code>%s</code></pre>\n", coloured("sh", lines(n, source)))
	}
	return ast.WalkSkipChildren, nil
}

// form is an example in one language.
type form struct{ language, code string }

// fenced renders a code block together with its equivalents in other languages: those that follow it
// directly, and the generated HCL form of a YAML configuration.
func (b *blocks) fenced(w util.BufWriter, source []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
	block, ok := n.(*ast.FencedCodeBlock)
	if !entering || !ok || joins(block, source) {
		return ast.WalkSkipChildren, nil
	}
	forms := []form{{string(block.Language(source)), lines(block, source)}}
	for next := follower(block); next != nil && joins(next, source); next = follower(next) {
		forms = append(forms, form{string(next.Language(source)), lines(next, source)})
	}
	if last := forms[len(forms)-1]; last.language == "yaml" {
		// Other YAML, such as a manifest, has no such form. tools/confdoc finds broken examples.
		if code, err := hclform.FromYAML(last.code); err == nil {
			forms = append(forms, form{"hcl", code})
		}
	}
	if len(forms) == 1 {
		forms[0].write(w)
		return ast.WalkSkipChildren, nil
	}
	b.tabs++
	fmt.Fprint(w, "<fieldset class=\"tabs\"><legend>The same in each language</legend>\n")
	for i, f := range forms {
		checked := ""
		if i == 0 {
			checked = " checked"
		}
		fmt.Fprintf(w, "<input type=\"radio\" name=\"tabs-%d\" id=\"tabs-%d-%d\"%s><label for=\"tabs-%d-%d\">%s</label>\n",
			b.tabs, b.tabs, i, checked, b.tabs, i, languageName(f.language))
	}
	for _, f := range forms {
		f.write(w)
	}
	fmt.Fprint(w, "</fieldset>\n")
	return ast.WalkSkipChildren, nil
}

func (f form) write(w util.BufWriter) {
	fmt.Fprintf(w, "<pre tabindex=\"0\" class=\"language-%s\"><code>%s</code></pre>\n",
		html.EscapeString(f.language), coloured(f.language, f.code))
}

// joins reports whether a block is an equivalent of the one before it. The order is crontab, YAML, HCL.
func joins(n *ast.FencedCodeBlock, source []byte) bool {
	before, ok := previous(n).(*ast.FencedCodeBlock)
	if !ok {
		return false
	}
	pair := string(before.Language(source)) + " " + string(n.Language(source))
	return pair == "crontab yaml" || pair == "yaml hcl"
}

// previous returns the visible block before n, or nil.
func previous(n ast.Node) ast.Node {
	n = n.PreviousSibling()
	for n != nil && n.Kind() == ast.KindHTMLBlock {
		n = n.PreviousSibling()
	}
	return n
}

func follower(n ast.Node) *ast.FencedCodeBlock {
	next := n.NextSibling()
	for next != nil && next.Kind() == ast.KindHTMLBlock {
		next = next.NextSibling()
	}
	block, _ := next.(*ast.FencedCodeBlock)
	return block
}

func languageName(language string) string {
	return map[string]string{"yaml": "YAML", "hcl": "HCL", "crontab": "crontab"}[language]
}

// heading adds to each heading a link to itself.
func (b *blocks) heading(w util.BufWriter, _ []byte, n ast.Node, entering bool) (ast.WalkStatus, error) {
	h, ok := n.(*ast.Heading)
	if !ok {
		return ast.WalkContinue, nil
	}
	id, _ := h.AttributeString("id")
	name, _ := id.([]byte)
	switch {
	case entering:
		fmt.Fprintf(w, "<h%d id=\"%s\">", h.Level, name)
	case h.Level == 1:
		fmt.Fprintf(w, "</h%d>\n", h.Level)
	default:
		fmt.Fprintf(w, " <a class=\"here\" href=\"#%s\" aria-label=\"Link to this section\">#</a></h%d>\n", name, h.Level)
	}
	return ast.WalkContinue, nil
}

// table makes a table scroll if it is wider than the page.
func (b *blocks) table(w util.BufWriter, _ []byte, _ ast.Node, entering bool) (ast.WalkStatus, error) {
	if entering {
		fmt.Fprint(w, "<div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"Table\"><table>\n")
	} else {
		fmt.Fprint(w, "</table></div>\n")
	}
	return ast.WalkContinue, nil
}

// labelCells gives each cell the heading of its column. On a phone, the cells of a row are stacked, each below that heading.
func labelCells(table *extast.Table, source []byte) {
	header := table.FirstChild()
	for row := header.NextSibling(); row != nil; row = row.NextSibling() {
		column := header.FirstChild()
		for cell := row.FirstChild(); cell != nil && column != nil; cell = cell.NextSibling() {
			cell.SetAttributeString("data-column", plain(column, source))
			column = column.NextSibling()
		}
	}
}

// lines is the text of a block of code.
func lines(n ast.Node, source []byte) string {
	return string(n.Lines().Value(source))
}
