package testutil

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// MutantVariable is the environment variable that names the rule to break.
const MutantVariable = "YACRON2_MUTANT"

// Mutant is one rule broken in the source of a package.
type Mutant struct {
	Rule string
	File string // below the root of the module
	// Old occurs once in the file. In New, MUTANT stands for whether this is the mutant of the run.
	Old, New string
}

// BuildMutants builds the tests of the current package with all mutants in the source, of which
// MutantVariable chooses one. The source itself stays as it is. root is the directory of the module.
func BuildMutants(t *testing.T, root string, mutants []Mutant) (binary string) {
	t.Helper()
	dir := t.TempDir()
	root, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]string{}
	for _, m := range mutants {
		if sources[m.File] == "" {
			data, err := os.ReadFile(filepath.Join(root, m.File))
			if err != nil {
				t.Fatal(err)
			}
			sources[m.File] = string(data)
		}
		if n := strings.Count(sources[m.File], m.Old); n != 1 {
			t.Fatalf("%s: the text to replace stands %d times in %s", m.Rule, n, m.File)
		}
		sources[m.File] = strings.Replace(sources[m.File], m.Old, strings.ReplaceAll(m.New, "MUTANT", `(mutant == "`+m.Rule+`")`), 1)
	}
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	put := func(file, source string) {
		path := filepath.Join(dir, strings.ReplaceAll(file, "/", "_"))
		if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		overlay.Replace[filepath.Join(root, file)] = path
	}
	packages := []string{}
	for file, source := range sources {
		put(file, source)
		if p := filepath.Dir(file); !slices.Contains(packages, p) {
			packages = append(packages, p)
			put(p+"/mutant.go", "package "+filepath.Base(p)+"\n\nimport \"os\"\n\nvar mutant = os.Getenv(\""+MutantVariable+"\")\n")
		}
	}
	data, err := json.Marshal(overlay)
	if err != nil {
		t.Fatal(err)
	}
	list := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(list, data, 0o600); err != nil {
		t.Fatal(err)
	}
	binary = filepath.Join(dir, "mutants.test")
	if out, err := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s", "-overlay", list, "-o", binary, ".").CombinedOutput(); err != nil {
		t.Fatalf("build the mutants: %v\n%s", err, out)
	}
	return binary
}
