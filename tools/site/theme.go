package main

import (
	"bytes"
	"embed"
	"html/template"
)

//go:embed theme
var themeFiles embed.FS

// theme holds the files that all pages share.
type theme struct{ template *template.Template }

func newTheme() (*theme, error) {
	t, err := template.ParseFS(themeFiles, "theme/page.html")
	return &theme{t}, err
}

// view is the data of the template.
type view struct {
	Title, Summary string
	Chapter        string
	Root           string // relative path to the site root
	Body           template.HTML
	Home           bool
	Heads          []head
	Chapters       []chapterView
	Before, After  *link
	Index          []section // only on the search page
}

type chapterView struct {
	Title string
	Pages []link
}

type link struct {
	Href, Title string
	Here        bool
}

// page renders a page with the navigation around it.
func (t *theme) page(p *page, all []*page, before, after *page) ([]byte, error) {
	v := view{
		Title: p.title, Summary: p.summary, Chapter: p.chapter, Root: relative(p.path, ""),
		Body: p.body, Home: p.path == "index.html", Heads: p.heads,
		Before: p.linkTo(before), After: p.linkTo(after),
	}
	for _, other := range all {
		if n := len(v.Chapters); n == 0 || v.Chapters[n-1].Title != other.chapter {
			v.Chapters = append(v.Chapters, chapterView{Title: other.chapter})
		}
		c := &v.Chapters[len(v.Chapters)-1]
		c.Pages = append(c.Pages, *p.linkTo(other))
		if p.path == "search.html" && other.chapter != projectChapter {
			v.Index = append(v.Index, other.sections...)
		}
	}
	var b bytes.Buffer
	if err := t.template.ExecuteTemplate(&b, "page.html", v); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

func (p *page) linkTo(other *page) *link {
	if other == nil {
		return nil
	}
	title := other.title
	if other.path == "index.html" {
		title = "Overview"
	}
	return &link{Href: relative(p.path, other.path), Title: title, Here: other == p}
}
