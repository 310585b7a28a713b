package main

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/yacron2/yacron2/test/browser"
)

func TestSearchAndNavigationOnPhone(t *testing.T) {
	dir := t.TempDir()
	if err := run(root, dir); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(dir)))
	t.Cleanup(server.Close)
	t.Cleanup(browser.Close)
	p := browser.Open(t, browser.Options{Size: browser.Phone, Touch: true})

	p.Visit(server.URL + "/search.html?q=<img+src=x>")
	p.SeeText("#count", "No results", "<img src=x>")
	p.Type("[name=q]", "Fencing token")
	p.See(`#results li:first-child a[href="jobs.html#the-fencing-token"]`)

	p.Visit(server.URL + "/backends.html")
	p.Await("the page fits the screen", "document.documentElement.scrollWidth <= 390")
	p.See(`[rel=prev][href="certificates.html"]`)
	p.Await("the menu is closed", `!document.querySelector(".pages").checkVisibility()`)
	p.Click(".menu")
	p.Await("the menu is open", `document.querySelector(".pages").checkVisibility()`)
}
