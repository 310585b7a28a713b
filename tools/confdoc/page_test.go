package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGeneratedPagesAreFresh(t *testing.T) {
	for name, page := range pages {
		want, err := page()
		require.NoError(t, err, "generating %s", name)
		got, err := os.ReadFile(filepath.Join("..", "..", "website", name))
		require.NoError(t, err)
		if string(got) != want {
			t.Errorf("website/%s is stale: run go generate ./tools/confdoc", name)
		}
	}
}
