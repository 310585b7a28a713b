package watch

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A deployment can replace a directory by renaming one above it.
func TestWatchFollowsAReplacedDirectory(t *testing.T) {
	root := t.TempDir()
	app, conf := filepath.Join(root, "app"), filepath.Join(root, "app", "conf")
	testutil.Must(t, os.MkdirAll(conf, 0o700))
	var seen atomic.Bool
	w := Start(hclog.NewNullLogger(), func(path string) bool {
		if filepath.Base(path) == "new.yaml" {
			seen.Store(true)
		}
		return false
	}, func(context.Context, bool) {})
	defer func() { testutil.Must(t, w.Stop(t.Context())) }()

	cfg := &config.Config{Files: []string{conf}}
	w.Watch(cfg)
	testutil.Must(t, errors.Join(os.Rename(app, app+".old"), os.MkdirAll(conf, 0o700)))
	w.Watch(cfg)
	testutil.Must(t, os.WriteFile(filepath.Join(conf, "new.yaml"), nil, 0o600))
	testutil.Await(t, "an event in the new directory", seen.Load)
}
