// Package cache builds etcd and kube-apiserver for the tests. A build takes minutes and gigabytes, so
// the programs are kept in the user's cache directory, under a hash of their inputs.
package cache

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const (
	// Env is the environment variable with the directory of the programs. The default is in the user's
	// cache.
	Env = "YACRON2_STORES"

	// module is the directory of the Go module that pins the programs' versions, relative to the
	// repository.
	module = "test/realstore/programs"
)

// A program is one of the executables to build.
type program struct {
	name string // file name
	// main is its main package, and owner the module whose version it prints.
	main, owner string
	// stamp is the linker's variable for that version; "" if it is in the source.
	stamp string
}

// programs returns the programs in build order. The small one is first, so that errors show early.
func programs() []program {
	return []program{
		{name: "etcd", main: "go.etcd.io/etcd/server/v3", owner: "go.etcd.io/etcd/server/v3"},
		{name: "kube-apiserver", main: "k8s.io/kubernetes/cmd/kube-apiserver", owner: "k8s.io/kubernetes",
			stamp: "k8s.io/component-base/version.gitVersion"},
	}
}

// A Cache is the directory of one set of programs.
type Cache struct {
	source   string            // directory of the module that pins them
	dir      string            // directory of the executables
	versions map[string]string // by owner, from go.mod
}

// Open returns the cache for the repository that contains the directory from. It builds and writes
// nothing.
func Open(ctx context.Context, from string) (*Cache, error) {
	root, err := findRoot(from)
	if err != nil {
		return nil, err
	}
	c := &Cache{source: filepath.Join(root, filepath.FromSlash(module))}
	if c.versions, err = readVersions(filepath.Join(c.source, "go.mod")); err != nil {
		return nil, err
	}
	if c.dir = os.Getenv(Env); c.dir != "" {
		c.dir, err = filepath.Abs(c.dir)
		return c, err
	}
	key, err := c.key(ctx)
	if err != nil {
		return nil, err
	}
	user, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	c.dir = filepath.Join(user, "yacron2", "stores-"+key)
	return c, nil
}

// Dir returns the directory of the programs, which may not exist yet.
func (c *Cache) Dir() string { return c.dir }

// Check returns an error that names a program that is missing or has the wrong version.
func (c *Cache) Check(ctx context.Context) error {
	for _, p := range programs() {
		path := filepath.Join(c.dir, p.name)
		out, err := exec.CommandContext(ctx, path, "--version").CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s --version: %w", path, err)
		}
		if want := strings.TrimPrefix(c.versions[p.owner], "v"); !strings.Contains(string(out), want) {
			return fmt.Errorf("%s is not %s: it says %q", path, want, firstLine(out))
		}
	}
	return nil
}

// key hashes all inputs of the build: the modules, the build arguments and the compiler version.
func (c *Cache) key(ctx context.Context) (string, error) {
	hash := sha256.New()
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(c.source, name))
		if err != nil {
			return "", err
		}
		fmt.Fprintf(hash, "%s %d\n%s", name, len(text), text)
	}
	for _, p := range programs() {
		fmt.Fprintf(hash, "%q %q\n", c.arguments(p, p.name), environment())
	}
	cmd := exec.CommandContext(ctx, "go", "version")
	cmd.Dir = c.source
	version, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go version: %w", err)
	}
	hash.Write(version)
	return hex.EncodeToString(hash.Sum(nil))[:16], nil
}

// findRoot searches the parent directories for the module of the programs.
func findRoot(from string) (string, error) {
	dir, err := filepath.Abs(from)
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, filepath.FromSlash(module), "go.mod")); err == nil {
			return dir, nil
		}
		up := filepath.Dir(dir)
		if up == dir {
			return "", fmt.Errorf("no folder above %s has %s", from, module)
		}
		dir = up
	}
}

// readVersions reads the requirements of the module of the programs.
func readVersions(path string) (map[string]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	versions := make(map[string]string)
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		for _, p := range programs() {
			if len(fields) >= 2 && fields[0] == p.owner && strings.HasPrefix(fields[1], "v") {
				versions[p.owner] = fields[1]
			}
		}
	}
	for _, p := range programs() {
		if versions[p.owner] == "" {
			return nil, fmt.Errorf("%s requires no version of %s", path, p.owner)
		}
	}
	return versions, nil
}

func firstLine(out []byte) string {
	line, _, _ := strings.Cut(string(out), "\n")
	return line
}
