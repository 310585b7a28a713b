package snapshot

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/safefile"
)

// SaveCommand defines "yacron2 snapshot save".
func SaveCommand(c *base.Command) base.Action {
	c.Describe("Back up the history of a running agent", "[options] FILE", `
Writes the agent's records of runs, missed firings and actions to FILE, or to
standard output if FILE is -. The snapshot does not include job output, pauses
or job states. An existing FILE is replaced only when the snapshot is complete.
Needs the scope operate.`)
	return func(ctx context.Context) error {
		if len(c.Args) != 1 || c.Args[0] == "" {
			return base.Usagef("one file name is required")
		}
		path := c.Args[0]
		if path == "-" && c.Terminal(c.Stdout) {
			return base.Usagef("a snapshot is binary data: name a file, or redirect the output")
		}
		snapshot, err := c.Client.Snapshot(ctx)
		if err != nil {
			return err
		}
		defer snapshot.Close()
		if path == "-" {
			return copyWhole(c.Stdout, snapshot)
		}
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			return base.Failf("%s is not a regular file", path).WithHint("write - for standard output")
		}
		target, err := safefile.Resolve(path)
		if err != nil {
			return err
		}
		if err := pki.ReplaceFile(target, 0o600, func(w io.Writer) error { return copyWhole(w, snapshot) }); err != nil {
			return err
		}
		c.Printf("Saved the history of %s to %s\n", c.Client.Address(), render.Plain(path))
		return nil
	}
}

// RestoreCommand defines "yacron2 snapshot restore".
func RestoreCommand(c *base.Command) base.Action {
	c.Describe("Merge a backup into the history of a running agent", "[options] FILE", `
Adds the records in FILE to the history that yacron2 runs lists. If FILE is -,
the records are read from standard input.

With gossip, the records spread to all nodes; with a lease backend, restore on
each node. Nothing is started, paused or removed, and a damaged file changes
nothing. Needs the scope operate, and an agent with a dataDir.`)
	return func(ctx context.Context) error {
		if len(c.Args) != 1 || c.Args[0] == "" {
			return base.Usagef("one file name is required")
		}
		path := c.Args[0]
		snapshot := c.Stdin
		if path != "-" {
			file, err := os.Open(path)
			if err != nil {
				return err
			}
			defer file.Close()
			if info, err := file.Stat(); err == nil && info.IsDir() {
				return base.Failf("%s is a directory", path)
			}
			snapshot = file
		}
		n, err := c.Client.Restore(ctx, snapshot)
		if refused, ok := errors.AsType[*api.Error](err); ok && refused.StatusCode == http.StatusBadRequest {
			return base.Failf("%s: %s", path, refused.Message()).WithHint("nothing was restored")
		} else if err != nil {
			return err
		}
		c.Printf("Added %d of %s\n", n.Added, render.Count(n.Records, "record"))
		warnOfUnrestored(c, n)
		return nil
	}
}

// warnOfUnrestored says what a restore did not keep.
func warnOfUnrestored(c *base.Command, n api.Restored) {
	if n.TooOld > 0 {
		c.Warnf("skipped %s older than history.maxAge", render.Count(n.TooOld, "record"))
	}
	if n.NoRoom > 0 {
		c.Warnf("skipped the oldest %s because the history is full: raise history.maxSize, and restore again", render.Count(n.NoRoom, "record"))
	}
	if n.Conflicting > 0 {
		c.Warnf("skipped %s for which the agent already has different contents", render.Count(n.Conflicting, "record"))
	}
	if n.Future > 0 {
		c.Warnf("skipped %s dated in the future: check the agent's clock", render.Count(n.Future, "record"))
	}
	if n.Shortened > 0 {
		c.Warnf("shortened the texts of %s", render.Count(n.Shortened, "record"))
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
