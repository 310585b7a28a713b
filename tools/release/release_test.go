package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

const sourceTree = "../.."

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// copyTree copies what a release needs of a source tree to a new directory without git, and with another
// umask.
func copyTree(t *testing.T, tree, umask string) string {
	t.Helper()
	to := t.TempDir()
	sh(t, tree, `umask $1; tar -c --exclude '*_test.go' --exclude testdata --exclude node_modules .goreleaser.yaml tools/release \
		$(ls | grep -vxE 'bin|demo|dist|site|test|tools|website') | tar -xm --no-same-permissions -C "$0"`, to, umask)
	return to
}

// sh runs a script in a directory and returns its output.
func sh(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	cmd := exec.Command("bash", append([]string{"-eo", "pipefail", "-c", script}, args...)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "running %s:\n%s", script, out)
	return string(out)
}

// Builds in different directories, time zones and umasks are identical. test/hosttest installs the packages.
func TestReproducible(t *testing.T) {
	testutil.Long(t, "builds and packs two releases")
	for _, program := range []string{"goreleaser", "syft"} {
		if _, err := exec.LookPath(program); err != nil {
			testutil.Missing(t, "the program "+program)
		}
	}
	build := fmt.Sprintf("make release VERSION=9.8.7 TARGET=linux/amd64 SKIP=image,vuln SOURCE_DATE_EPOCH=%d", noon.Unix())
	// Build from copies, so that concurrent edits have no effect.
	here := copyTree(t, sourceTree, "022")
	there := copyTree(t, here, "077")
	sh(t, here, "mkdir dist; touch dist/thesis.txt dist/yacron2_1.0.0_amd64.deb; TZ=UTC "+build)
	sh(t, there, "umask 077; TZ=Asia/Tokyo "+build)
	here, there = filepath.Join(here, "dist"), filepath.Join(there, "dist")
	if a, b := sh(t, here, "cat SHA256SUMS"), sh(t, there, "cat SHA256SUMS"); a != b {
		t.Errorf("two builds differ:\n%s\n%s", a, b)
	}

	released := "yacron2-9.8.7-1.x86_64.rpm\nyacron2_9.8.7_amd64.deb\nyacron2_9.8.7_linux_amd64.cdx.json\n" +
		"yacron2_9.8.7_linux_amd64.tar.gz\nyacron2_9.8.7_x86_64.apk\n"
	if got := sh(t, here, "LC_ALL=C sha256sum --check SHA256SUMS"); got != strings.ReplaceAll(released, "\n", ": OK\n") {
		t.Errorf("checksums:\n%s", got)
	}
	if got := sh(t, here, "LC_ALL=C ls"); got != "SHA256SUMS\nthesis.txt\n"+released {
		t.Errorf("a release must replace an older one and nothing else:\n%s", got)
	}
	checkArchive(t, []byte(sh(t, here, "cat *.tar.gz")))

	if script := sh(t, here, "tar -xzOf *.tar.gz --wildcards '*.zsh'"); !strings.HasPrefix(script, "#compdef yacron2\n") {
		t.Errorf("zsh would not find this function:\n%s", script)
	}

	type component struct{ Name string }
	var sbom struct{ Components []component }
	if err := json.Unmarshal([]byte(sh(t, here, "cat *.cdx.json")), &sbom); err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(sbom.Components, component{"github.com/hashicorp/memberlist"}) {
		t.Errorf("the SBOM lacks memberlist: %v", sbom)
	}
}

// checkArchive checks that all files share one directory, time and owner, and that the program is static,
// reports its version and contains no build path.
func checkArchive(t *testing.T, content []byte) {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	var program []byte
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		assert.WithinDuration(t, noon, h.ModTime, 0, "modification time of %s", h.Name)
		assert.Zero(t, h.Uid, "user ID of %s", h.Name)
		assert.Zero(t, h.Gid, "group ID of %s", h.Name)
		assert.Equal(t, "root", h.Uname, "owner of %s", h.Name)
		name, inside := strings.CutPrefix(h.Name, "yacron2_9.8.7_linux_amd64/")
		if !inside {
			t.Errorf("%s is not in the folder", h.Name)
		}
		names = append(names, name)
		if name == "yacron2" {
			if program, err = io.ReadAll(r); err != nil {
				t.Fatal(err)
			}
			if h.Mode != 0o755 {
				t.Errorf("the program's mode is %o", h.Mode)
			}
		}
	}
	examples := len(names)
	names = slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, "example/") && name != "example/jobs.yaml" })
	if examples -= len(names); examples < 30 {
		t.Errorf("only %d examples", examples)
	}
	want := []string{
		"CHANGELOG-OLDER.md", "CHANGELOG.md", "LICENSE", "README.md", "THIRD_PARTY_LICENSES.txt",
		"completion/yacron2.bash", "completion/yacron2.fish", "completion/yacron2.zsh", "example/jobs.yaml", "yacron2.1.gz",
		"yacron2.service", "yacron2.service.d/ordering.conf", "yacron2",
	}
	if !slices.Equal(names, want) {
		t.Errorf("files %q, want %q", names, want)
	}
	file := filepath.Join(t.TempDir(), "yacron2")
	if err := os.WriteFile(file, program, 0o700); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(file, "version").Output(); err != nil || string(out) != "9.8.7\n" {
		t.Errorf("version: %q, %v", out, err)
	}
	e, err := elf.NewFile(bytes.NewReader(program))
	if err != nil {
		t.Fatal(err)
	}
	if libraries, err := e.ImportedLibraries(); err == nil && len(libraries) > 0 {
		t.Errorf("not static: %v", libraries)
	}
	// The copies of the source are among the test's directories, and the go command has its own.
	for _, dir := range []string{filepath.Dir(t.TempDir()), filepath.Join(os.TempDir(), "go-build")} {
		if bytes.Contains(program, []byte(dir)) {
			t.Errorf("the program holds a path that begins with %s, where it was built", dir)
		}
	}
}

// Every linked module has an approved license.
func TestLicenses(t *testing.T) {
	testutil.Costly(t)
	t.Chdir(sourceTree)
	systems, err := targets()
	if err != nil {
		t.Fatal(err)
	}
	all, err := modules(systems)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string][]string{}
	for _, m := range all {
		names[m.path] = m.licenses
	}
	for path, want := range map[string]string{
		"github.com/hashicorp/memberlist": "MPL-2.0", "go.etcd.io/bbolt": "MIT", "Go's standard library": "BSD-3-Clause",
		"github.com/prometheus/client_golang": "Apache-2.0",
	} {
		if !slices.Contains(names[path], want) {
			t.Errorf("%s has %v, want %s", path, names[path], want)
		}
	}
	packaging, err := os.ReadFile(".goreleaser.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range all {
		for name := range strings.SplitSeq(strings.Join(m.licenses, " and "), " and ") {
			if !strings.Contains(string(packaging), " "+name+" ") {
				t.Errorf(".goreleaser.yaml does not declare %s, the license of %s", name, m.path)
			}
		}
	}
	text := string(texts(all))
	if !strings.Contains(text, "github.com/hashicorp/memberlist") || strings.Count(text, strings.Repeat("=", 80)) < len(all) {
		t.Errorf("the texts lack some of %d modules", len(all))
	}
}

// MPL-2.0 requires that recipients of the program are told how to get the source.
func TestNoticesSayWhereTheSourceIs(t *testing.T) {
	text := string(texts([]module{{path: "example.org/Owner/name/v2", version: "v2.0.1"}, {path: standardLibrary, version: "go1.26.0"}}))
	for _, want := range []string{"https://proxy.golang.org/example.org/!owner/name/v2/@v/v2.0.1.zip", "https://go.dev/dl/go1.26.0.src.tar.gz"} {
		if !strings.Contains(text, "Source: "+want+"\n") {
			t.Errorf("want %s in:\n%s", want, text)
		}
	}
}

func TestLicenseOf(t *testing.T) {
	for text, want := range map[string]string{
		"MIT License\n\nPermission is hereby granted,\nfree of charge, to any person": "MIT",
		"Mozilla Public License, version 2.0":                                         "MPL-2.0",
		"Apache License\n   Version 2.0, January 2004":                                "Apache-2.0",
		"Redistribution and use in source and binary forms ... Neither the name of":   "BSD-3-Clause",
		"Redistribution and use in source and binary forms":                           "BSD-2-Clause",
		"GNU GENERAL PUBLIC LICENSE Version 3":                                        "",
		"All rights reserved.":                                                        "",
	} {
		if got := licenseOf(text); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}

func TestUnknownLicenseIsAnError(t *testing.T) {
	dir := t.TempDir()
	if err := new(module).read(dir); err == nil {
		t.Error("a module without a license is accepted")
	}
	if err := os.WriteFile(filepath.Join(dir, "LICENSE"), []byte("All rights reserved."), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := new(module).read(dir); err == nil || !strings.Contains(err.Error(), "unknown license") {
		t.Errorf("got %v", err)
	}
}
