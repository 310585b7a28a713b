package diag

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNearest(t *testing.T) {
	words := []string{"captureStdout", "captureStderr", "shell", "user"}
	for word, want := range map[string]string{
		"capture_stdout": "captureStdout", "captureStdOut": "captureStdout", "captureSdterr": "captureStderr", "shel": "shell", "usr": "user", "wholly": "", "": "",
	} {
		assert.Equal(t, want, Nearest(word, words), "nearest(%q)", word)
	}
}
