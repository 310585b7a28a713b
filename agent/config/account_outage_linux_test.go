package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Each unanswered lookup can take seconds, so many accounts could delay a start until systemd gives up.
func TestFirstLoadStopsAskingADirectoryThatIsDown(t *testing.T) {
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "getent"), []byte("#!/bin/sh\necho >>\"$0.calls\"\nexit 1\n"), 0o700))
	t.Setenv("PATH", dir)
	h := newHostCache(System{})
	for i := range 10 {
		if _, err := h.userOrLast(fmt.Sprint("directory-user-", i)); !errors.Is(err, ErrNoAnswer) {
			t.Errorf("lookup %d: got %v, want ErrNoAnswer", i, err)
		}
	}
	calls, err := os.ReadFile(filepath.Join(dir, "getent.calls"))
	testutil.Must(t, err)
	if len(calls) != maxUnanswered {
		t.Errorf("getent ran %d times, want %d", len(calls), maxUnanswered)
	}
}
