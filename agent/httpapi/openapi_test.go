package httpapi

import (
	"net/http"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/test/lib/openapi"
)

// The description has every route and no other, and lists 403 for those that reject read-only tokens.
func TestOpenAPIFollowsTheRouter(t *testing.T) {
	described, err := openapi.Load("openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	byName := map[string]route{}
	for _, r := range routes(Config{}) {
		byName[r.method+" "+r.pattern] = r
	}
	for _, op := range described.Operations() {
		r, ok := byName[op.String()]
		if !ok {
			t.Errorf("%s is described, and there is no such route", op)
		}
		if has := slices.Contains(op.Statuses(), "403"); has != (r.method == http.MethodPost || r.scope > scopeRead || r.limited == refused) {
			t.Errorf("%s: status 403", op)
		}
		delete(byName, op.String())
	}
	for route := range byName {
		t.Errorf("%s is not described", route)
	}
}
