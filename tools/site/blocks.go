package main

import (
	"fmt"
	"html"
	"io"

	"github.com/yuin/goldmark/v2/ast"
	extast "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/renderer"
	htmlrenderer "github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"

	"github.com/yacron2/yacron2/tools/hclform"
)

// blocks renders highlighted code, tabs for one example in several languages, and scrollable tables.
type blocks struct{ tabs int }

// renderers returns the renderers of the block types that the site customises.
func (b *blocks) renderers() map[ast.NodeKind]htmlrenderer.NodeRenderer {
	return map[ast.NodeKind]htmlrenderer.NodeRenderer{
		ast.KindCodeBlock: htmlrenderer.NodeRendererFunc(b.code),
		ast.KindHeading:   htmlrenderer.NodeRendererFunc(b.heading),
		ast.KindHTMLBlock: htmlrenderer.NodeRendererFunc(skip), // comments for test/doctest and the search
		extast.KindTable:  htmlrenderer.NodeRendererFunc(b.table),
	}
}

func skip(io.Writer, []byte, ast.Node, bool, renderer.Context) (ast.WalkStatus, error) {
	return ast.WalkSkipChildren, nil
}

// form is an example in one language.
type form struct{ language, code string }

func formOf(block *ast.CodeBlock, source []byte) form {
	language, _ := block.Language(source)
	return form{language, block.Value.Str(source)}
}

// code renders a code block together with its equivalents in other languages: those that follow it
// directly, and the generated HCL form of a YAML configuration.
func (b *blocks) code(w io.Writer, source []byte, n ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
	block, ok := n.(*ast.CodeBlock)
	if !entering || !ok || joins(block, source) {
		return ast.WalkSkipChildren, nil
	}
	forms := []form{formOf(block, source)}
	if block.CodeBlockKind == ast.CodeBlockKindIndented {
		fmt.Fprintf(w, "<pre tabindex=\"0\"><code>%s</code></pre>\n", coloured("sh", forms[0].code))
		return ast.WalkSkipChildren, nil
	}
	for next := follower(block); next != nil && joins(next, source); next = follower(next) {
		forms = append(forms, formOf(next, source))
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

func (f form) write(w io.Writer) {
	fmt.Fprintf(w, "<pre tabindex=\"0\" class=\"language-%s\"><code>%s</code></pre>\n",
		html.EscapeString(f.language), coloured(f.language, f.code))
}

// joins reports whether a block is an equivalent of the one before it. The order is crontab, YAML, HCL.
func joins(n *ast.CodeBlock, source []byte) bool {
	before, ok := previous(n).(*ast.CodeBlock)
	if !ok {
		return false
	}
	pair := formOf(before, source).language + " " + formOf(n, source).language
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

func follower(n ast.Node) *ast.CodeBlock {
	next := n.NextSibling()
	for next != nil && next.Kind() == ast.KindHTMLBlock {
		next = next.NextSibling()
	}
	block, _ := next.(*ast.CodeBlock)
	return block
}

func languageName(language string) string {
	return map[string]string{"yaml": "YAML", "hcl": "HCL", "crontab": "crontab"}[language]
}

// heading adds to each heading a link to itself.
func (b *blocks) heading(w io.Writer, source []byte, n ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
	h, ok := n.(*ast.Heading)
	if !ok {
		return ast.WalkContinue, nil
	}
	id, _ := h.Attribute("id")
	name := id.Value(source)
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
func (b *blocks) table(w io.Writer, _ []byte, _ ast.Node, entering bool, _ renderer.Context) (ast.WalkStatus, error) {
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
	body := header.NextSibling()
	if body == nil {
		return
	}
	for row := body.FirstChild(); row != nil; row = row.NextSibling() {
		column := header.FirstChild()
		for cell := row.FirstChild(); cell != nil && column != nil; cell = cell.NextSibling() {
			cell.SetAttribute("data-column", text.NewMultiLineValueFromString(plain(column, source), text.IdentityDecoder))
			column = column.NextSibling()
		}
	}
}
