package bundle

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
)

const (
	// MaxArchive is the size limit of an archive, in bytes. It has room for files that cannot be compressed.
	MaxArchive = config.MaxBundleSize + 2<<20

	maxName = 1024 // bytes of a path
	// maxTar bounds the archive without compression: a file has up to three headers, its name and padding.
	maxTar = config.MaxBundleSize + config.MaxBundleFiles*(maxName+5*512)
)

// ErrContent means that an archive is not the one that was signed.
var ErrContent = errors.New("the files do not match the signed hash")

// Pack returns the archive of some files. Equal files give equal archives, unless a new version of Go compresses them
// differently.
func Pack(files map[string][]byte) ([]byte, error) {
	var archive bytes.Buffer
	z := gzip.NewWriter(&archive)
	w := tar.NewWriter(z)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := checkName(name); err != nil {
			return nil, err
		}
		if err := w.WriteHeader(&tar.Header{Name: name, Size: int64(len(files[name])), Mode: 0o600}); err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(w.Close(), z.Close()); err != nil {
		return nil, err
	}
	if archive.Len() > MaxArchive {
		return nil, config.ErrBundleSize
	}
	return archive.Bytes(), nil
}

func checkName(name string) error {
	if !fs.ValidPath(name) || name == "." || len(name) > maxName || strings.ContainsAny(name, "\\\x00") {
		return fmt.Errorf("%.100q is not a relative path of at most %d bytes within the directory", name, maxName)
	}
	return nil
}

// Unpack returns the files in the archive of a version. It returns ErrContent for another archive, and
// config.ErrBundleSize as soon as a limit is exceeded.
func (s *Signed) Unpack(archive []byte) (*config.Bundle, error) {
	if Hash(archive) != s.Content {
		return nil, ErrContent
	}
	files, err := unpack(archive)
	if err != nil {
		return nil, fmt.Errorf("the archive is not valid: %w", err)
	}
	return &config.Bundle{Version: s.Version, Name: s.DirName(), Files: files}, nil
}

// DirName stands for the directory of the version's files in diagnostics.
func (s *Signed) DirName() string { return fmt.Sprintf("version-%d", s.Version) }

func unpack(archive []byte) (map[string][]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, err
	}
	r, files, room := tar.NewReader(io.LimitReader(z, maxTar)), map[string][]byte{}, int64(config.MaxBundleSize)
	for {
		h, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return files, nil
		case err != nil:
			return nil, err
		case h.Size > room || len(files) == config.MaxBundleFiles:
			return nil, config.ErrBundleSize
		case h.Typeflag != tar.TypeReg || files[h.Name] != nil:
			return nil, fmt.Errorf("%.100q is not a regular file, or appears twice in the archive", h.Name)
		}
		if err := checkName(h.Name); err != nil {
			return nil, err
		}
		files[h.Name], room = make([]byte, h.Size), room-h.Size
		if _, err := io.ReadFull(r, files[h.Name]); err != nil {
			return nil, err
		}
	}
}
