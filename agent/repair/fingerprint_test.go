package repair

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestInvalidFingerprints(t *testing.T) {
	for _, text := range []string{"", "old", "1-", "0-0", "1--1", "7fffffffffffffff-0"} {
		_, ok := ParseFingerprint(text)
		assert.False(t, ok, "%q should be refused", text)
	}
}
