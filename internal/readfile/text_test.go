package readfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCredentialAsEditorsSaveIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "token")
	for _, saved := range []string{"ab\n", "\ufeffab\r\n", "\xff\xfea\x00b\x00\r\x00\n\x00", "\xfe\xff\x00a\x00b", "ab\u200b\u00a0"} {
		if err := os.WriteFile(path, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		text, err := Credential(path)
		assert.NoError(t, err, "reading %q", saved)
		assert.Regexp(t, `^ab`, string(text), "credential saved as %q", saved)
		assert.Equal(t, "ab", Value([]byte(saved)), "value of %q", saved)
	}
}

// A machine's crontab and a list of holidays may be in an older encoding.
func TestUTF8KeepsOtherEncodings(t *testing.T) {
	for saved, want := range map[string]string{"": "", "\xff": "\xff", "M\xfcller": "M\xfcller", "\ufeffM\xfcller": "M\xfcller"} {
		assert.Equal(t, want, string(UTF8([]byte(saved))), "text of %q", saved)
	}
}
