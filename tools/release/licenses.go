package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
)

// standardLibrary is the name under which Go itself is listed.
const standardLibrary = "Go's standard library"

// module is a module that is built into the agent on some system.
type module struct {
	path, version string
	licenses      []string // their names, of all texts
	texts         []string
}

// modules returns Go and the modules linked for any target, with their licenses. An unknown license is an
// error, so that it gets reviewed.
func modules(targets []string) ([]module, error) {
	list, err := output(nil, "go", "list", "-f", standardLibrary+"\t"+runtime.Version()+"\t{{.Root}}", "runtime")
	if err != nil {
		return nil, err
	}
	for _, target := range targets {
		system, arch, _ := strings.Cut(target, "/")
		linked, err := output([]string{"CGO_ENABLED=0", "GOOS=" + system, "GOARCH=" + arch}, "go", "list", "-deps",
			"-f", "{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Dir}}{{end}}{{end}}", ".")
		if err != nil {
			return nil, err
		}
		list += linked
	}
	var all []module
	var errs []error
	for _, line := range slices.Compact(slices.Sorted(strings.Lines(list))) {
		fields := strings.SplitN(strings.TrimSpace(line), "\t", 3)
		m := module{path: fields[0], version: fields[1]}
		errs = append(errs, m.read(fields[2]))
		all = append(all, m)
	}
	return all, errors.Join(errs...)
}

var licenseFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|unlicense)([-.].*)?$`)

// read reads the licenses in a module's folder.
func (m *module) read(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		coversOnlyDocs := e.Name() == "LICENSE.docs" // No documentation is linked.
		if e.IsDir() || !licenseFile.MatchString(e.Name()) || coversOnlyDocs {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return err
		}
		m.texts = append(m.texts, strings.TrimSpace(strings.ReplaceAll(string(text), "\r\n", "\n")))
		if strings.HasPrefix(strings.ToLower(e.Name()), "notice") {
			continue
		}
		name := licenseOf(string(text))
		if name == "" {
			return fmt.Errorf("%s %s: unknown license in %s", m.path, m.version, e.Name())
		}
		if !slices.Contains(m.licenses, name) {
			m.licenses = append(m.licenses, name)
		}
	}
	if len(m.licenses) == 0 {
		return fmt.Errorf("%s %s: no license in %s", m.path, m.version, dir)
	}
	return nil
}

// licenseOf identifies a license by its text. It returns "" unless the license is approved.
func licenseOf(text string) string {
	text = strings.ToLower(strings.Join(strings.Fields(text), " "))
	has := func(words string) bool { return strings.Contains(text, words) }
	var names []string
	switch {
	case has("mozilla public license") && has("2.0"):
		names = append(names, "MPL-2.0")
	case has("apache license") && has("version 2.0"):
		names = append(names, "Apache-2.0")
	}
	if has("redistribution and use in source and binary forms") {
		if has("neither the name") || has("names of its contributors") {
			names = append(names, "BSD-3-Clause")
		} else {
			names = append(names, "BSD-2-Clause")
		}
	}
	if has("permission is hereby granted, free of charge") {
		names = append(names, "MIT")
	}
	if has("permission to use, copy, modify, and/or distribute this software for any purpose") ||
		has("permission to use, copy, modify, and distribute this software for any purpose") {
		names = append(names, "ISC")
	}
	return strings.Join(names, " and ")
}

// printLicenses lists all modules with the names of their licenses.
func printLicenses(to io.Writer, all []module) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, m := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\n", m.path, m.version, strings.Join(m.licenses, ", "))
	}
	return w.Flush()
}

var upperCase = regexp.MustCompile(`[A-Z]`)

// sourceURL returns the address of an archive with the source code of exactly this version.
func (m *module) sourceURL() string {
	if m.path == standardLibrary {
		return "https://go.dev/dl/" + m.version + ".src.tar.gz"
	}
	// The module proxy protocol writes "A" as "!a".
	return "https://proxy.golang.org/" + strings.ToLower(upperCase.ReplaceAllString(m.path+"/@v/"+m.version, "!$0")) + ".zip"
}

// texts returns the license notices that ship with the program.
func texts(all []module) []byte {
	var b bytes.Buffer
	b.WriteString("yacron2 contains the following software without modifications. You can get the\n" +
		"source code of each part, including the parts under the Mozilla Public License\n" +
		"(MPL-2.0), free of charge from the address below its name.\n")
	for _, m := range all {
		fmt.Fprintf(&b, "\n%s\n%s %s (%s)\n", strings.Repeat("=", 80), m.path, m.version, strings.Join(m.licenses, ", "))
		fmt.Fprintf(&b, "Source: %s\n", m.sourceURL())
		for _, text := range m.texts {
			fmt.Fprintf(&b, "%s\n\n%s\n", strings.Repeat("-", 80), text)
		}
	}
	return b.Bytes()
}
