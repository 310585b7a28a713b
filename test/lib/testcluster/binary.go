package testcluster

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// program is one main package of this module, built at most once per test process.
type program struct {
	pkg    string // import path
	commit string // "" is the working tree
	static bool   // built like a release
	once   sync.Once
	dir    string // holds the binary; "" until it is built
	path   string
	err    error
}

var (
	agent  = &program{pkg: "github.com/yacron2/yacron2"}
	demo   = &program{pkg: "github.com/yacron2/yacron2/tools/demo"}
	static = &program{pkg: "github.com/yacron2/yacron2", static: true}

	releases = map[string]*program{
		"0.1.0":  releasedAt("18c2ff9"),
		"0.2.0":  releasedAt("e72164a1"),
		"0.3.0":  releasedAt("61eac013"),
		"0.4.0":  releasedAt("4948c7d9"),
		"0.5.0":  releasedAt("8c36d9a4"),
		"0.6.0":  releasedAt("998aeafa"),
		"0.7.0":  releasedAt("a6b83405"),
		"0.8.0":  releasedAt("3e91a6ba"),
		"0.9.0":  releasedAt("250da9e3"),
		"0.10.0": releasedAt("5ed716c5"),
		"0.11.0": releasedAt("ce3a169b"),
		"0.12.0": releasedAt("ce24bee3"),
	}
)

func releasedAt(commit string) *program {
	return &program{pkg: agent.pkg, commit: commit, static: true}
}

// Binary returns the path of the agent. It is built from the working tree unless YACRON2_E2E_BINARY
// names another one, such as a release candidate.
func Binary(tb testing.TB) string {
	if given := os.Getenv("YACRON2_E2E_BINARY"); given != "" {
		if _, err := os.Stat(given); err != nil { // this also makes go test repeat the tests when the file has changed
			tb.Fatal(err)
		}
		return given
	}
	return agent.get(tb)
}

// clientBinary is Binary without the race detector, which makes each start of a command many times as slow.
// The tests of package command check the commands for races.
func clientBinary(tb testing.TB) string {
	if RaceEnabled && os.Getenv("YACRON2_E2E_BINARY") == "" {
		return StaticBinary(tb)
	}
	return Binary(tb)
}

// DemoBinary returns the path of the program behind "make demo".
func DemoBinary(tb testing.TB) string { return demo.get(tb) }

// Releases returns the versions of all releases.
func Releases() []string { return slices.Sorted(maps.Keys(releases)) }

// ReleaseBinary returns the path of the agent of a release, such as "0.9.0". It is built from the repository's history.
func ReleaseBinary(tb testing.TB, version string) string {
	tb.Helper()
	p, ok := releases[version]
	if !ok {
		tb.Fatalf("the commit of version %s is unknown", version)
	}
	return p.get(tb)
}

// PreviousVersion is the newest release. Only it can share a cluster with this version, and be downgraded to.
const PreviousVersion = "0.12.0"

// PreviousBinary returns the path of the agent of PreviousVersion. It is built from
// the repository's history unless YACRON2_PREVIOUS_BINARY names it.
func PreviousBinary(tb testing.TB) string {
	if given := os.Getenv("YACRON2_PREVIOUS_BINARY"); given != "" {
		return given
	}
	return ReleaseBinary(tb, PreviousVersion)
}

// StaticBinary returns the path of this source tree's agent, built with the options of ReleaseBinary.
func StaticBinary(tb testing.TB) string { return static.get(tb) }

// removeBinaries deletes all programs that were built.
func removeBinaries() error {
	for _, p := range slices.AppendSeq([]*program{agent, demo, static}, maps.Values(releases)) {
		if p.dir == "" {
			continue
		}
		if err := os.RemoveAll(p.dir); err != nil {
			return err
		}
	}
	return nil
}

func (p *program) get(tb testing.TB) string {
	tb.Helper()
	p.once.Do(func() { p.err = p.build() })
	if p.err != nil {
		tb.Fatal(p.err)
	}
	return p.path
}

// build copies the program out of Go's build cache, where "go run" stores executables. All test
// packages therefore share one link step, and a later change of the source does not affect them.
func (p *program) build() error {
	var err error
	if p.dir, err = os.MkdirTemp("", "yacron2-test-"); err != nil {
		return err
	}
	p.path = filepath.Join(p.dir, filepath.Base(p.pkg))
	args := []string{"run", "-exec", "cp"}
	if p.static {
		// -trimpath makes the build cacheable across directories. There is no race detector.
		args = append(args, "-trimpath")
	} else if RaceEnabled {
		args = append(args, "-race")
	}
	build := exec.Command("go", append(args, p.pkg, p.path)...)
	if p.commit != "" {
		build.Dir = filepath.Join(p.dir, "source")
		defer os.RemoveAll(build.Dir)
		if err := p.checkOut(build.Dir); err != nil {
			return err
		}
	}
	if p.static {
		build.Env = append(build.Environ(), "CGO_ENABLED=0")
	}
	out, err := build.CombinedOutput()
	if err != nil {
		return fmt.Errorf("building %s: %w\n%s", p.pkg, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// checkOut writes the source tree of the program's commit into a directory.
func (p *program) checkOut(dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	root, err := exec.Command("git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		return fmt.Errorf("the repository's history is needed for version %s: %w", p.commit, err)
	}
	archive := exec.Command("git", "archive", "--output", filepath.Join(dir, "source.tar"), p.commit)
	archive.Dir = strings.TrimSpace(string(root))
	for _, step := range []*exec.Cmd{archive, exec.Command("tar", "-xf", filepath.Join(dir, "source.tar"), "-C", dir)} {
		if out, err := step.CombinedOutput(); err != nil {
			return fmt.Errorf("version %s: %w\n%s", p.commit, err, out)
		}
	}
	return nil
}
