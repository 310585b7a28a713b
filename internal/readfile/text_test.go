package readfile

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestCredentialAsEditorsSaveIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	for _, saved := range []string{"ab\n", "\ufeffab\r\n", "\xff\xfea\x00b\x00\r\x00\n\x00", "\xfe\xff\x00a\x00b", "ab\u200b\u00a0"} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		text, err := Credential(path)
		if err != nil || !bytes.HasPrefix(text, []byte("ab")) || Value([]byte(saved)) != "ab" {
			t.Errorf("%q: %q, %v", saved, text, err)
		}
	}
}
