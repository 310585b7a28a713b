package api

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// Version 0.10 refuses a body with an unknown field.
func TestPreviousVersionGetsALengthInsteadOfAnEnd(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/version" {
			_, _ = io.WriteString(w, "0.10.0")
			return
		}
		var body struct {
			Seconds float64 `json:"seconds"`
		}
		decoder := json.NewDecoder(r.Body)
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&body); err != nil {
			t.Errorf("%s: the body must have only the field seconds: %v", r.URL, err)
		}
		if got := time.Duration(body.Seconds * float64(time.Second)).Round(time.Hour); got != 8*time.Hour {
			t.Errorf("%s: the length is %s, want 8h", r.URL, got)
		}
		_, _ = io.WriteString(w, "{}")
	}))
	defer server.Close()
	client, err := NewClient(ClientConfig{Address: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	until := At(time.Now().Add(8 * time.Hour))
	errs := make(map[string]error)
	_, errs["Pause"] = client.Pause(t.Context(), "j", PauseRequest{Until: until})
	_, errs["PauseAll"] = client.PauseAll(t.Context(), "j", PauseRequest{Until: until})
	_, errs["PauseMatching"] = client.PauseMatching(t.Context(), "*", PauseRequest{Until: until})
	_, errs["Silence"] = client.Silence(t.Context(), SilenceRequest{Until: until})
	for method, err := range errs {
		if err != nil {
			t.Errorf("%s with an end returned %v, want no error", method, err)
		}
	}
}
