package main

import (
	"strings"

	"github.com/yuin/goldmark/ast"
)

// searchPage is the source of search.html. The template adds the index and theme/search.js.
const searchPage = "# Search\n\nSearch all pages for words, configuration keys or error messages.\n"

// section is an entry of the search index: a heading and the text up to the next one.
type section struct {
	Page    string `json:"page"`
	Heading string `json:"heading"`
	Href    string `json:"href"`
	Text    string `json:"text"`
}

// index adds the text of a block to the page's last section.
func (p *page) index(n ast.Node, source []byte) {
	if len(p.sections) == 0 || n.Type() != ast.TypeBlock {
		return
	}
	var text string
	switch {
	case n.Kind() == ast.KindCodeBlock || n.Kind() == ast.KindFencedCodeBlock:
		text = lines(n, source)
	case n.Kind() != ast.KindHeading && n.HasChildren() && n.FirstChild().Type() == ast.TypeInline:
		text = plain(n, source)
	default:
		return
	}
	p.sections[len(p.sections)-1].Text += strings.Join(strings.Fields(text), " ") + " "
}
