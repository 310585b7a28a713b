package main

import (
	"regexp"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	extast "github.com/yuin/goldmark/v2/extension/ast"
)

// searchPage is the source of search.html. The template adds the index and theme/search.js.
const searchPage = "# Search\n\nSearch all pages for words, configuration keys or error messages.\n"

// section is an entry of the search index: a heading and the text up to the next one.
type section struct {
	Page    string `json:"page"`
	Heading string `json:"heading"`
	Href    string `json:"href"`
	Text    string `json:"text"`
	// Keywords are the terms under which readers look for the section, although its heading uses different words.
	Keywords string `json:"keywords"`
}

// keywordsComment declares the keywords of the section that contains it.
var keywordsComment = regexp.MustCompile(`^<!-- keywords: (.*) -->`)

// index adds the text of a block to the page's last section.
func (p *page) index(n ast.Node, source []byte) {
	if len(p.sections) == 0 {
		return
	}
	last := &p.sections[len(p.sections)-1]
	var text string
	switch n := n.(type) {
	case *ast.HTMLBlock:
		if match := keywordsComment.FindStringSubmatch(n.Value.Str(source)); match != nil {
			last.Keywords = match[1]
		}
		return
	case *ast.CodeBlock:
		text = n.Value.Str(source)
	case *ast.Paragraph, *extast.TableCell:
		text = plain(n, source)
	default:
		return
	}
	last.Text += strings.Join(strings.Fields(text), " ") + " "
}
