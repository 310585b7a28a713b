package agent

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// An upgrade in place must be refused if the next agent cannot start: the running one is gone by then.
func TestCheckRefusesWhatNewRefuses(t *testing.T) {
	t.Parallel()
	m := startMembers(t, 3, oneJob)[0]
	dataDir := t.TempDir()
	file, _, err := states.Open(dataDir, m.name, 0) // as the running agent has it
	testutil.Must(t, err)
	defer func() { testutil.Must(t, file.Close()) }()
	signers := filepath.Join(t.TempDir(), "signers")
	testutil.Must(t, os.WriteFile(signers, nil, 0o600))
	applying := filepath.Join(t.TempDir(), "apply.yaml")
	testutil.Must(t, os.WriteFile(applying, []byte("apply: {signers: '"+signers+"'}\n"), 0o600))

	for _, test := range []struct {
		name string
		opts Options
		want error
	}{
		{"unchanged", Options{DataDir: dataDir}, nil},
		{"no states yet", Options{DataDir: t.TempDir()}, nil},
		{"renamed without a data directory", Options{NodeName: "other"}, nil},
		{"renamed", Options{DataDir: dataDir, NodeName: "other"}, states.ErrForeign},
		{"apply without a data directory", Options{ConfigFiles: []string{applying}}, errApplyNeedsDataDir},
	} {
		test.opts.ConfigDirs = []string{m.dir}
		if err := Check(test.opts); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", test.name, err, test.want)
		}
	}
}
