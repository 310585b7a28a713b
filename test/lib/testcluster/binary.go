package testcluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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
	agent = &program{pkg: "github.com/yacron2/yacron2"}
	demo  = &program{pkg: "github.com/yacron2/yacron2/tools/demo"}

	released   = &program{pkg: "github.com/yacron2/yacron2", commit: "18c2ff9", static: true}
	version020 = &program{pkg: "github.com/yacron2/yacron2", commit: "e72164a1", static: true}
	version030 = &program{pkg: "github.com/yacron2/yacron2", commit: "61eac013", static: true}
	version040 = &program{pkg: "github.com/yacron2/yacron2", commit: "4948c7d9", static: true}
	version050 = &program{pkg: "github.com/yacron2/yacron2", commit: "8c36d9a4", static: true}
	version060 = &program{pkg: "github.com/yacron2/yacron2", commit: "998aeafa", static: true}
	version070 = &program{pkg: "github.com/yacron2/yacron2", commit: "a6b83405", static: true}
	version080 = &program{pkg: "github.com/yacron2/yacron2", commit: "3e91a6ba", static: true}
	previous   = &program{pkg: "github.com/yacron2/yacron2", commit: "5ed716c5", static: true}
	static     = &program{pkg: "github.com/yacron2/yacron2", static: true}
)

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

// ReleasedBinary returns the path of the agent of version 0.1.0, from which clusters are
// upgraded node by node. It is built from the repository's history.
func ReleasedBinary(tb testing.TB) string { return released.get(tb) }

// BinaryOf020 is ReleasedBinary for version 0.2.0.
func BinaryOf020(tb testing.TB) string { return version020.get(tb) }

// BinaryOf030 is ReleasedBinary for version 0.3.0.
func BinaryOf030(tb testing.TB) string { return version030.get(tb) }

// BinaryOf040 is ReleasedBinary for version 0.4.0.
func BinaryOf040(tb testing.TB) string { return version040.get(tb) }

// BinaryOf050 is ReleasedBinary for version 0.5.0.
func BinaryOf050(tb testing.TB) string { return version050.get(tb) }

// BinaryOf060 is ReleasedBinary for version 0.6.0.
func BinaryOf060(tb testing.TB) string { return version060.get(tb) }

// BinaryOf070 is ReleasedBinary for version 0.7.0.
func BinaryOf070(tb testing.TB) string { return version070.get(tb) }

// BinaryOf080 is ReleasedBinary for version 0.8.0.
func BinaryOf080(tb testing.TB) string { return version080.get(tb) }

// PreviousVersion is the newest release, which is the only one to which a downgrade is supported.
const PreviousVersion = "0.10.0"

// PreviousBinary returns the path of the agent of PreviousVersion. It is built from
// the repository's history unless YACRON2_PREVIOUS_BINARY names it.
func PreviousBinary(tb testing.TB) string {
	if given := os.Getenv("YACRON2_PREVIOUS_BINARY"); given != "" {
		return given
	}
	return previous.get(tb)
}

// StaticBinary returns the path of this source tree's agent, built with the options of ReleasedBinary.
func StaticBinary(tb testing.TB) string { return static.get(tb) }

// removeBinaries deletes all programs that were built.
func removeBinaries() error {
	for _, p := range []*program{agent, demo, released, version020, version030, version040, version050, version060, version070, version080, previous, static} {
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
