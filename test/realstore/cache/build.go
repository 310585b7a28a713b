package cache

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

// Build builds missing programs and writes progress to w. They are checked and then renamed
// atomically, so an interrupted build is never used.
func (c *Cache) Build(ctx context.Context, w io.Writer) error {
	if c.Check(ctx) == nil {
		return nil
	}
	parent := filepath.Dir(c.dir)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp(parent, "building-")
	if err != nil {
		return err
	}
	// Use a temporary build cache: the shared one would keep gigabytes of packages that nothing else
	// imports.
	defer os.RemoveAll(work)
	for _, p := range programs() {
		if err := c.buildOne(ctx, p, work, w); err != nil {
			return err
		}
	}
	built := &Cache{source: c.source, dir: filepath.Join(work, "bin"), versions: c.versions}
	if err := built.Check(ctx); err != nil {
		return err
	}
	return publish(built.dir, c.dir, func() error { return c.Check(ctx) })
}

// publish renames the build. A working result of a concurrent build is kept.
func publish(built, final string, check func() error) error {
	err := os.Rename(built, final)
	if err == nil || check() == nil {
		return nil
	}
	if err := os.RemoveAll(final); err != nil {
		return err
	}
	return os.Rename(built, final)
}

func (c *Cache) buildOne(ctx context.Context, p program, work string, w io.Writer) error {
	fmt.Fprintf(w, "building %s %s\n", p.name, c.versions[p.owner])
	cmd := exec.CommandContext(ctx, "go", c.arguments(p, filepath.Join(work, "bin", p.name))...)
	cmd.Dir = c.source
	cmd.Env = append(append(os.Environ(), environment()...), "GOCACHE="+filepath.Join(work, "cache"))
	cmd.Stdout, cmd.Stderr = w, w
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("building %s: %w", p.name, err)
	}
	return nil
}

// arguments returns the arguments of the go command that builds a program.
func (c *Cache) arguments(p program, file string) []string {
	flags := "-s -w"
	if p.stamp != "" {
		flags += " -X " + p.stamp + "=" + c.versions[p.owner]
	}
	return []string{"build", "-trimpath", "-ldflags", flags, "-o", file, p.main}
}

// environment makes the build independent of the machine's C compiler and Go workspace.
func environment() []string { return []string{"CGO_ENABLED=0", "GOWORK=off"} }
