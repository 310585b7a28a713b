// Package saveddata packs the files that a release has written into a small archive, and unpacks them for tests.
package saveddata

import (
	"archive/tar"
	"bytes"
	"compress/bzip2"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// sizeRecord is the PAX record with the real size of a file. The archive omits trailing zeros, because the reserve
// of a write-ahead log has megabytes of them.
const sizeRecord = "YACRON2.size"

// Pack writes the regular files below dir to an archive. It needs the program bzip2, which unlike gzip finds the
// records that several files have in common. It fails if a file contains the path of the temporary directory.
func Pack(tb testing.TB, dir, archive string) {
	tb.Helper()
	var names []string
	files := os.DirFS(dir)
	testutil.Must(tb, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			names = append(names, name)
		}
		return err
	}))
	// Similar files compress better side by side.
	slices.SortStableFunc(names, func(a, b string) int { return strings.Compare(path.Base(a), path.Base(b)) })
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for _, name := range names {
		content, err := fs.ReadFile(files, name)
		testutil.Must(tb, err)
		if bytes.Contains(content, []byte(os.TempDir()+"/")) {
			tb.Fatalf("%s contains a path of this machine", name)
		}
		records := map[string]string{sizeRecord: strconv.Itoa(len(content))}
		content = bytes.TrimRight(content, "\x00")
		testutil.Must(tb, w.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(content)), PAXRecords: records}))
		_, err = w.Write(content)
		testutil.Must(tb, err)
	}
	testutil.Must(tb, w.Close())
	compress := exec.Command("bzip2")
	compress.Stdin = &packed
	compressed, err := compress.Output()
	testutil.Must(tb, err)
	testutil.Must(tb, os.WriteFile(archive, compressed, 0o600))
}

// Unpack returns a temporary directory with the files of an archive.
func Unpack(tb testing.TB, archive string) (dir string) {
	tb.Helper()
	compressed, err := os.ReadFile(archive)
	testutil.Must(tb, err)
	dir = tb.TempDir()
	r := tar.NewReader(bzip2.NewReader(bytes.NewReader(compressed)))
	for {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		testutil.Must(tb, err)
		content, err := io.ReadAll(r)
		testutil.Must(tb, err)
		size, err := strconv.ParseInt(header.PAXRecords[sizeRecord], 10, 64)
		testutil.Must(tb, err)
		file := filepath.Join(dir, header.Name) //nolint:gosec // Pack has written the archive
		//nolint:gosec // Pack has written the archive
		testutil.Must(tb, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content, 0o600), os.Truncate(file, size)))
	}
}
