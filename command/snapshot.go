package command

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/safefile"
)

func snapshotSaveCommand(c *command) action {
	c.describe("Back up the history of a running agent", "[options] FILE", `
Writes the agent's records of runs, missed firings and actions to FILE, or to
standard output if FILE is -. The snapshot does not include job output, pauses
or job states. An existing FILE is replaced only when the snapshot is complete.
Needs the scope operate.`)
	return func(ctx context.Context) error {
		if len(c.args) != 1 || c.args[0] == "" {
			return usagef("one file name is required")
		}
		path := c.args[0]
		if path == "-" && c.Terminal(c.Stdout) {
			return usagef("a snapshot is binary data: name a file, or redirect the output")
		}
		snapshot, err := c.client.Snapshot(ctx)
		if err != nil {
			return err
		}
		defer snapshot.Close()
		if path == "-" {
			return copyWhole(c.Stdout, snapshot)
		}
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			return failf("%s is not a regular file", path).withHint("write - for standard output")
		}
		target, err := safefile.Resolve(path)
		if err != nil {
			return err
		}
		if err := pki.ReplaceFile(target, 0o600, func(w io.Writer) error { return copyWhole(w, snapshot) }); err != nil {
			return err
		}
		c.printf("Saved the history of %s to %s\n", c.client.Address(), plain(path))
		return nil
	}
}

func snapshotRestoreCommand(c *command) action {
	c.describe("Merge a backup into the history of a running agent", "[options] FILE", `
Adds the records in FILE to the history that yacron2 runs lists. If FILE is -,
the records are read from standard input.

With gossip, the records spread to all nodes; with a lease backend, restore on
each node. Nothing is started, paused or removed, and a damaged file changes
nothing. Needs the scope operate, and an agent with a dataDir.`)
	return func(ctx context.Context) error {
		if len(c.args) != 1 || c.args[0] == "" {
			return usagef("one file name is required")
		}
		path := c.args[0]
		snapshot := c.Stdin
		if path != "-" {
			file, err := os.Open(path)
			if err != nil {
				return err
			}
			defer file.Close()
			if info, err := file.Stat(); err == nil && info.IsDir() {
				return failf("%s is a directory", path)
			}
			snapshot = file
		}
		n, err := c.client.Restore(ctx, snapshot)
		if refused, ok := errors.AsType[*api.Error](err); ok && refused.StatusCode == http.StatusBadRequest {
			return failf("%s: %s", path, refused.Message()).withHint("nothing was restored")
		} else if err != nil {
			return err
		}
		c.printf("Added %d of %s\n", n.Added, count(n.Records, "record"))
		warnOfUnrestored(c, n)
		return nil
	}
}

// warnOfUnrestored says what a restore did not keep.
func warnOfUnrestored(c *command, n api.Restored) {
	if n.TooOld > 0 {
		c.warnf("skipped %s older than history.maxAge", count(n.TooOld, "record"))
	}
	if n.NoRoom > 0 {
		c.warnf("skipped the oldest %s because the history is full: raise history.maxSize, and restore again", count(n.NoRoom, "record"))
	}
	if n.Conflicting > 0 {
		c.warnf("skipped %s for which the agent already has different contents", count(n.Conflicting, "record"))
	}
	if n.Future > 0 {
		c.warnf("skipped %s dated in the future: check the agent's clock", count(n.Future, "record"))
	}
	if n.Shortened > 0 {
		c.warnf("shortened the texts of %s", count(n.Shortened, "record"))
	}
}

// copyWhole copies a gzip stream, and fails unless it is complete.
func copyWhole(w io.Writer, r io.Reader) error {
	zip, err := gzip.NewReader(io.TeeReader(r, w))
	if err == nil {
		_, err = io.Copy(io.Discard, zip) //nolint:gosec // it is not kept
	}
	if err != nil {
		return fmt.Errorf("the snapshot is incomplete: %w", err)
	}
	return nil
}
