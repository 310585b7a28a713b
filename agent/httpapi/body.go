package httpapi

import (
	"encoding/json"
	"errors"
	"io"
)

// readBody decodes an optional JSON object into T. problem describes an invalid body, and uses keys to
// list the allowed fields.
func readBody[T any](body io.Reader, keys string) (request T, problem string) {
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	err := d.Decode(&request)
	if errors.Is(err, io.EOF) {
		return request, ""
	}
	if err == nil {
		if _, more := d.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("something follows it")
		}
	}
	if err != nil {
		return request, "the body must be JSON with " + keys + ": " + err.Error()
	}
	return request, ""
}
