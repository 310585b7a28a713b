// Package valuefile manages the file to which a job writes the values for later steps, as lines of NAME=value.
//
// The job controls the content, and may run as a different user than the agent. Each file is therefore alone in a
// directory that belongs to the agent, and [Read] neither follows a link nor waits for a pipe.
package valuefile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Variable is the environment variable that has the path of the file.
const Variable = run.OutputVariable

const (
	dirPrefix = "yacron2-values-"
	fileName  = "values"
)

// Create makes an empty file, and returns its path. It prefers a directory below dataDir, which may be "". A job that
// runs as a different user cannot enter dataDir, and gets a directory below the system's temporary directory.
func Create(dataDir string, user *run.Credential) (path string, err error) {
	if dataDir != "" && user == nil {
		if path, err = createIn(dataDir, nil); err == nil {
			return path, nil
		}
	}
	return createIn(os.TempDir(), user)
}

func createIn(parent string, user *run.Credential) (path string, err error) {
	if parent, err = filepath.Abs(parent); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(parent, dirPrefix)
	if err != nil {
		return "", err
	}
	return createFile(dir, user)
}

// createFile makes the file in a new directory. After an error, it removes the directory.
func createFile(dir string, user *run.Credential) (path string, err error) {
	path = filepath.Join(dir, fileName)
	err = os.WriteFile(path, nil, 0o600)
	if err == nil && user != nil {
		err = errors.Join(
			os.Chmod(path, 0o600), // The umask may have removed permissions.
			os.Chown(path, int(user.UID), int(user.GID)),
			os.Chmod(dir, 0o711), //nolint:gosec // The user must reach the file, but cannot replace it.
		)
	}
	if err != nil {
		removeDir(dir)
		return "", err
	}
	return path, nil
}

// Remove deletes a file from Create, and its directory.
func Remove(path string) {
	if dir := filepath.Dir(path); strings.HasPrefix(filepath.Base(dir), dirPrefix) {
		removeDir(dir)
	}
}

// removeDir ignores errors, because a leftover does no harm.
func removeDir(dir string) { _ = os.RemoveAll(dir) }

// RemoveOthers deletes the files below dataDir that are not in use. A crash leaves such files behind.
func RemoveOthers(dataDir string, inUse []string) {
	entries, _ := os.ReadDir(dataDir) // There may be no dataDir.
	for _, entry := range entries {
		isUsed := func(path string) bool { return filepath.Base(filepath.Dir(path)) == entry.Name() }
		if !slices.ContainsFunc(inUse, isUsed) {
			Remove(filepath.Join(dataDir, entry.Name(), fileName))
		}
	}
}

// Read returns the values in a file from Create. An error is a sentence for the record of the run.
func Read(path string) (map[string]string, error) {
	text, err := readfile.Within(path, func() ([]byte, error) { return readText(path) })
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("$" + Variable + " was removed")
	}
	if err != nil {
		return nil, fmt.Errorf("$%s cannot be read: %w", Variable, err)
	}
	text, _ = cutFailedLine(text)
	return parse(text)
}

// FailedLine returns the number of the line at which -e has stopped the run's shell, or 0 if the shell has not written one
// to the file. path may also come from CreateUnread.
func FailedLine(path string) int {
	text, _ := readfile.Within(path, func() ([]byte, error) { return readText(path) }) // The number is optional.
	_, line := cutFailedLine(text)
	return line
}

// cutFailedLine separates what the job has written from the number that its shell has added.
func cutFailedLine(text []byte) (rest []byte, line int) {
	before, after, _ := bytes.Cut(text, []byte(run.FailedLinePrefix))
	number, after, _ := bytes.Cut(after, []byte("\n"))
	line, err := strconv.Atoi(string(number))
	if err != nil || line < 0 || len(number) > maxLineDigits {
		return text, 0
	}
	return slices.Concat(before, after), line
}

// maxLineDigits is enough for the lines of the largest script.
const maxLineDigits = 8

var errNotRegular = errors.New("it was replaced by something other than a regular file")

func readText(path string) ([]byte, error) {
	file, err := open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errNotRegular
	}
	return io.ReadAll(io.LimitReader(file, int64(history.MaxValues+len(run.FailedLinePrefix)+maxLineDigits+len("\n")+1)))
}

const (
	syntaxAdvice = "write one NAME=value per line, without export, comments or <<EOF; " +
		"a name has letters, digits and _, and does not start with a digit"
	sizeAdvice = "pass larger data in a file, and write its path"

	// sizeRules describes history.RunValues.Size.
	sizeRules = `<, >, & and control characters count as 6 bytes each, but ", \ and tab as 2, ` +
		"characters outside ASCII as 2 to 6, and each value adds 6"
)

var (
	errTooLarge       = errors.New("$" + Variable + " has more than 1 KiB of values: " + sizeAdvice)
	errTooLargeStored = errors.New("$" + Variable + " has more than 1 KiB of values when stored (" + sizeRules + "): " + sizeAdvice)
)

// parse ignores empty lines. If a name occurs twice, the last value counts.
func parse(text []byte) (map[string]string, error) {
	if len(text) > history.MaxValues {
		return nil, errTooLarge
	}
	values := make(map[string]string)
	for i, line := range strings.Split(string(readfile.UTF8(text)), "\n") {
		line = strings.TrimSuffix(line, "\r")
		name, value, hasValue := strings.Cut(line, "=")
		switch {
		case strings.TrimSpace(line) == "":
			continue
		case !hasValue || !jobspec.IsVariableName(name):
			return nil, fmt.Errorf("line %d of $%s is not NAME=value: %s", i+1, Variable, syntaxAdvice)
		case !utf8.ValidString(value) || strings.Contains(value, "\x00"):
			return nil, fmt.Errorf("line %d of $%s is not UTF-8 text", i+1, Variable)
		}
		values[name] = value
	}
	if (&history.RunValues{Output: values}).Size() > history.MaxValues {
		return nil, errTooLargeStored
	}
	return values, nil
}
