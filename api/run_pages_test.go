package api

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

// servePages answers with the page for a cursor, and returns the cursors that it gets. A page without a text never arrives.
func servePages(t *testing.T, pages map[string]string) (c *Client, cursors chan string) {
	cursors = make(chan string, len(pages)+1)
	return serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		cursors <- r.FormValue("cursor")
		switch page, known := pages[r.FormValue("cursor")]; {
		case !known:
			http.Error(w, "unknown cursor", http.StatusBadRequest)
		case page == "":
			<-r.Context().Done()
		default:
			_, _ = io.WriteString(w, page)
		}
	}), ""), cursors
}

func TestRunPagesEnd(t *testing.T) {
	for last, want := range map[string]string{
		`{"runs":[{"job":"c"}]}`:                         "a b c",
		`{"next_cursor":"unknown","runs":[{"job":"c"}]}`: "a b c error",
		`{"next_cursor":"2","runs":[`:                    "a b error",
		`<html>`:                                         "a b error",
	} {
		c, _ := servePages(t, map[string]string{
			"":  `{"next_cursor":"2","runs":[{"job":"a"}]}`,
			"2": `{"runs":[{"job":"b","next_cursor":"nested"}],"next_cursor":"3"}`, // the fields can have any order
			"3": last,
		})
		var got []string
		for page, err := range c.RunPages(t.Context(), RunQuery{}) {
			if err != nil {
				got = append(got, "error")
			} else {
				got = append(got, page.Runs[0].Job)
			}
		}
		wantEqual(t, "the results with the last page "+last, strings.Join(got, " "), want)
	}
}

func TestRunPagesRequestsInAdvance(t *testing.T) {
	c, cursors := servePages(t, map[string]string{"": `{"next_cursor":"2"}`, "2": `{"next_cursor":"3"}`, "3": ""})
	for range c.RunPages(t.Context(), RunQuery{}) {
		break
	}
	wantEqual(t, "the requests for only the first page", len(cursors), 1)
	<-cursors

	for page, err := range c.RunPages(t.Context(), RunQuery{}) {
		wantError(t, "the error of a page", err, nil)
		<-cursors
		if page.NextCursor == "3" {
			wantEqual(t, "the request in advance", <-cursors, "3")
			break // This must cancel the request.
		}
	}
}
