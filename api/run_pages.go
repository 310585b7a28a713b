package api

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"sync"
)

// RunPages yields the page that QueryRuns returns and all following pages. It stops after an error. From the second page
// on, it requests one page in advance, so that the agent and the caller work at the same time.
func (c *Client) RunPages(ctx context.Context, q RunQuery) iter.Seq2[RunPage, error] {
	return func(yield func(RunPage, error) bool) {
		var inAdvance sync.WaitGroup
		defer inAdvance.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		// request returns a function that sends the request at its first call, and returns the response at every call.
		request := func(cursor string) func() ([]byte, error) {
			return sync.OnceValues(func() ([]byte, error) {
				return c.do(ctx, http.MethodGet, q.pagePath(cursor), "application/json", nil)
			})
		}
		for response, isFirst := request(q.Cursor), true; ; isFirst = false {
			body, err := response()
			if err != nil {
				yield(RunPage{}, err)
				return
			}
			cursor := nextCursor(body)
			next := request(cursor)
			if cursor != "" && !isFirst {
				inAdvance.Go(func() { _, _ = next() })
			}
			page, err := decode[RunPage](c.address+"/runs", body)
			if !yield(page, err) || err != nil || cursor == "" {
				return
			}
			response = next
		}
	}
}

// nextCursor returns RunPage.NextCursor of an encoded page, or "" if the page is invalid. It does not read beyond that field.
func nextCursor(page []byte) (cursor string) {
	fields := json.NewDecoder(bytes.NewReader(page))
	_, err := fields.Token() // the opening brace
	for err == nil && fields.More() {
		if name, _ := fields.Token(); name == "next_cursor" {
			_ = fields.Decode(&cursor)
			break
		}
		err = fields.Decode(new(json.RawMessage))
	}
	return cursor
}
