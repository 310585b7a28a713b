package httpapi

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "website", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The page about the API has every route.
func TestRoutesAreDocumented(t *testing.T) {
	page := readPage(t, "http-api.md")
	for _, r := range routes(Config{}) {
		if route := "| `" + r.method + " " + r.pattern; !strings.Contains(page, route+"`") && !strings.Contains(page, route+"?") {
			t.Errorf("%s %s is not on the page", r.method, r.pattern)
		}
	}
}
