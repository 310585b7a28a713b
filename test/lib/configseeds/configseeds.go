// Package configseeds provides configuration files as seeds for the fuzz tests of the loader and of its parsers.
package configseeds

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Add gives the fuzzer every case and every golden input with a file extension. testdata is the path of
// agent/config/testdata.
func Add(f *testing.F, testdata, extension string) {
	paths, err := filepath.Glob(testdata + "/cases/*" + extension)
	if err != nil {
		f.Fatal(err)
	}
	if len(paths) == 0 {
		f.Fatalf("%s has no cases that end in %s", testdata, extension)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	goldens, err := filepath.Glob(testdata + "/*.golden")
	if err != nil {
		f.Fatal(err)
	}
	for _, path := range goldens {
		text, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		for _, part := range strings.Split(string(text), "\n--- ")[1:] {
			name, body, _ := strings.Cut(part, "\n")
			body, _, _ = strings.Cut(body, "--->\n")
			if strings.HasSuffix(name, extension) {
				f.Add(body)
			}
		}
	}
}
