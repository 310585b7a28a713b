package main

import (
	"bytes"
	"errors"
	"fmt"
	"html/template"
	"path"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	extast "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"
	"github.com/yuin/goldmark/v2/text"
)

// page is one page of the website.
type page struct {
	path    string // relative to the site root
	source  string // relative to the repository
	chapter string // "" for pages outside the navigation
	title   string
	summary string // its first paragraph, as plain text
	heads   []head // level-2 headings
	anchors map[string]bool
	links   []string // as in the source, without external links
	body    template.HTML

	sections []section // for the search index
}

// head is a heading below the title.
type head struct{ ID, Text string }

// newPage makes a page of a Markdown text.
func newPage(to, source string, markdown []byte) (*page, error) {
	p := &page{path: to, source: source, anchors: map[string]bool{"content": true}} // of the template
	doc := parser.New(
		parser.WithExtensions(extension.NewTableParser(), extension.NewStrikethroughParser()),
		parser.WithAutoHeadingID(),
	).Parse(markdown)
	if err := ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		return ast.WalkContinue, p.take(n, markdown)
	}); err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	if p.title == "" {
		return nil, fmt.Errorf("%s: no title", source)
	}
	var b bytes.Buffer
	renderer := html.New(
		html.WithExtensions(extension.NewTableHTMLRenderer(), extension.NewStrikethroughHTMLRenderer()),
		html.WithNodeRenderers(new(blocks).renderers()),
	)
	if err := renderer.Render(&b, markdown, doc); err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	p.body = template.HTML(b.String()) //nolint:gosec // made of this source tree's own pages, where raw HTML is dropped
	return p, nil
}

// take collects a page's data from a node, and turns links to sources into links to pages.
func (p *page) take(n ast.Node, source []byte) error {
	p.index(n, source)
	switch n := n.(type) {
	case *ast.Heading:
		id, ok := n.Attribute("id")
		if !ok {
			return errors.New("a heading without an id")
		}
		name := id.Value(source)
		p.anchors[name] = true
		title := plain(n, source)
		switch {
		case n.Level == 1 && p.title != "":
			return fmt.Errorf("two titles: %q and %q", p.title, title)
		case n.Level == 1:
			p.title = title
		case p.title == "":
			return fmt.Errorf("%q stands before the title", title)
		case n.Level == 2:
			p.heads = append(p.heads, head{name, title})
		}
		p.sections = append(p.sections, section{Page: p.title, Heading: title, Href: p.path + "#" + name})
	case *ast.Paragraph:
		if p.summary == "" {
			p.summary = plain(n, source)
		}
	case *extast.Table:
		labelCells(n, source)
	case *ast.Image:
		if plain(n, source) == "" {
			return errors.New("an image without a text for those who don't see it")
		}
		target := p.target(n.Destination.Value(source))
		p.links = append(p.links, target)
		n.Destination = text.NewSingleLineValueFromString(target, text.IdentityDecoder)
	case *ast.Link:
		target := n.Destination.Value(source)
		if strings.Contains(target, "://") || strings.HasPrefix(target, "mailto:") {
			return nil
		}
		target = p.target(target)
		p.links = append(p.links, target)
		n.Destination = text.NewSingleLineValueFromString(target, text.IdentityDecoder)
	}
	return nil
}

// target turns a link within the source tree into one within the website.
func (p *page) target(link string) string {
	file, anchor, found := strings.Cut(link, "#")
	if file == "" {
		return link
	}
	at := path.Join(path.Dir(p.source), file) // relative to the repository
	for to, from := range copied() {
		if at == from {
			at = to
		}
	}
	for name, from := range projectPages() {
		if at == from {
			at = name + ".md"
		}
	}
	at = strings.TrimPrefix(at, "website/")
	if path.Ext(at) == ".md" {
		at = htmlPath(at)
	}
	to := relative(p.path, at)
	if found {
		to += "#" + anchor
	}
	return to
}

// relative is the link from one file of the website to another.
func relative(from, to string) string {
	return strings.Repeat("../", strings.Count(from, "/")) + to
}

// plain returns the text of a node without markup.
func plain(n ast.Node, source []byte) string {
	var b strings.Builder
	_ = ast.Walk(n, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it never fails
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.CodeSpan:
			b.WriteString(n.Value.Value(source))
		case *ast.Text:
			b.WriteString(n.Value.Value(source))
			if n.SoftLineBreak() {
				b.WriteByte(' ')
			}
		}
		return ast.WalkContinue, nil
	})
	return b.String()
}
