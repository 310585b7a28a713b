package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Without buildx, Docker builds every stage. No stage may therefore require a file that a fresh clone lacks.
func TestDockerfileRequiresNoBuiltFile(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "Dockerfile"))
	testutil.Must(t, err)
	for line := range strings.Lines(string(text)) {
		arguments, isCopy := strings.CutPrefix(line, "COPY ")
		if !isCopy {
			continue
		}
		for path := range strings.FieldsSeq(arguments) {
			if strings.HasPrefix(path, "bin/") && !strings.HasSuffix(path, "*") {
				t.Errorf("COPY requires %s, want a wildcard that makes the file optional", path)
			}
		}
	}
}
