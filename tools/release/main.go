// Command release prepares the files that GoReleaser packs with the program: licenses, manual page, shell
// completion, examples and the scripts of the packages. "make release" runs it through .goreleaser.yaml.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run() error {
	version := flag.String("version", "", "`VERSION` for the manual page")
	target := flag.String("target", "", "fail unless a release has this `OS/ARCH`")
	epoch := flag.Int64("epoch", 0, "time of all files, in `SECONDS` since 1970")
	out := flag.String("out", "", "new `DIR` for the files; without it, only list the licenses of all linked modules")
	notices := flag.String("notices", "", "only write the third-party notices of a container image to this `FILE`")
	flag.Parse()

	if *notices != "" {
		linked, err := modules([]string{"linux/" + runtime.GOARCH})
		if err != nil {
			return err
		}
		return os.WriteFile(*notices, texts(linked), 0o644)
	}
	all, err := targets()
	if err != nil {
		return err
	}
	if *target != "" && !slices.Contains(all, *target) {
		return fmt.Errorf("nothing is built for %q: choose one of %v", *target, all)
	}
	linked, err := modules(all)
	if *out == "" {
		return errors.Join(err, printLicenses(os.Stdout, linked))
	} else if err != nil {
		return err
	}
	at := time.Unix(*epoch, 0)
	f := files{"common/THIRD_PARTY_LICENSES.txt": texts(linked)}
	if err := errors.Join(f.addSources(), f.addHelp(*version, at)); err != nil {
		return err
	}
	return f.write(*out, at)
}

// targets returns the systems of a release, as OS/ARCH.
func targets() ([]string, error) {
	text, err := os.ReadFile(".goreleaser.yaml")
	if err != nil {
		return nil, err
	}
	var config struct{ Builds []struct{ ID string } }
	err = yaml.Unmarshal(text, &config)
	var all []string
	for _, build := range config.Builds {
		all = append(all, build.ID)
	}
	return all, err
}

// output runs a program with additional environment variables and returns its output.
func output(env []string, name string, args ...string) (string, error) {
	cmd := exec.Command(name, args...)
	var complaints bytes.Buffer
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), &complaints
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", filepath.Base(name), strings.Join(args, " "), err, bytes.TrimSpace(complaints.Bytes()))
	}
	return string(out), nil
}
