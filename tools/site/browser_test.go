package main

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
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
	p.See(`#results li:first-child a[href="dead-host.html#the-fencing-token"]`)
	for query, first := range map[string]string{
		"timeout":           "retries.html#stop-a-job-that-hangs",
		"email":             "receivers.html#mail",
		"disable a job":     "jobs.html#disable-a-job",
		"every 5 minutes":   "schedules.html#schedules",
		"high availability": "cluster.html#",
		"lost_after":        "dead-host.html#",
	} {
		p.Visit(server.URL + "/search.html?q=" + url.QueryEscape(query))
		p.See(`#results li:first-child a[href^="` + first + `"]`)
	}

	p.Visit(server.URL + "/troubleshooting.html")
	p.Await("no table scrolls sideways", `[...document.querySelectorAll(".wide")].every((e) => e.scrollWidth <= e.clientWidth)`)

	p.Visit(server.URL + "/backends.html")
	p.Await("the page fits the screen", "document.documentElement.scrollWidth <= 390")
	p.See(`[rel=prev][href="certificates.html"]`)
	p.Await("the menu is closed", `!document.querySelector(".pages").checkVisibility()`)
	p.Click(".menu")
	p.Await("the menu is open", `document.querySelector(".pages").checkVisibility()`)
}
