//go:build unix

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestJobGetsNoPrivateFileThroughALink(t *testing.T) {
	testutil.Root(t)
	for key, content := range map[string]string{"env_file": "A=b", "except": "2099-01-01"} {
		t.Run(key, func(t *testing.T) {
			dir := directoryWith(t, map[string]string{"a.yaml": oneJob(plainJob + ", " + key + ": link")})
			link := filepath.Join(dir, "link")
			testutil.Must(t, os.WriteFile(filepath.Join(dir, "private"), []byte(content), 0o600))
			testutil.Must(t, os.Symlink("private", link))
			if _, diags := Load(Sources{Dirs: []string{dir}}); diags.HasErrors() {
				t.Fatalf("with a link of root: %v", diags)
			}

			testutil.Must(t, os.Lchown(link, 1, 1))
			_, diags := Load(Sources{Dirs: []string{dir}})
			if !strings.Contains(diags.Errors().Error(), safefile.ErrForeignLink.Error()) {
				t.Errorf("with a link of another account: %v", diags)
			}
		})
	}
}
