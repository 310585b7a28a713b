package container

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"path"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A job's files and values are copied, and not mounted, because the engine may not see the agent's file system.

// The paths in the run's own container.
const (
	filesDir   = "/yacron2/files"
	valuesPath = "/yacron2/output"
)

// upload copies the job's files and an empty file for its values into the container. Any user may use them there.
func (h *helper) upload(ctx context.Context) error {
	r := &h.Request
	if r.Files == "" && r.Values == "" {
		return nil
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	if err := w.WriteHeader(&tar.Header{Name: path.Dir(filesDir)[1:], Typeflag: tar.TypeDir, Mode: 0o755}); err != nil {
		return err
	}
	if err := w.WriteHeader(&tar.Header{Name: valuesPath[1:], Mode: 0o666}); err != nil {
		return err
	}
	if r.Files != "" {
		if err := addFiles(w, os.DirFS(r.Files)); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	_, err := h.engine.CopyToContainer(ctx, h.containerName(), client.CopyToContainerOptions{DestinationPath: "/", Content: &archive})
	return err
}

func addFiles(w *tar.Writer, files fs.FS) error {
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		header := &tar.Header{Name: path.Join(filesDir[1:], name), Mode: 0o555}
		if entry.IsDir() {
			header.Typeflag, header.Mode = tar.TypeDir, 0o755
			return w.WriteHeader(header)
		}
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		header.Size = int64(len(content))
		if err := w.WriteHeader(header); err != nil {
			return err
		}
		_, err = w.Write(content)
		return err
	})
}

// downloadValues copies the values for later steps from the stopped container to the agent's file. If that file cannot get the
// values, it is removed, which fails the run.
func (w *work) downloadValues(ctx context.Context) error {
	to := w.Request.Values
	if to == "" {
		return nil
	}
	values, found, err := w.readValues(ctx)
	if err != nil {
		return err
	}
	if !found || os.WriteFile(to, values, 0o600) != nil {
		_ = os.Remove(to) // It may be missing already.
	}
	return nil
}

// readValues returns enough of the container's file to show whether it is too large.
func (w *work) readValues(ctx context.Context) (values []byte, found bool, err error) {
	copied, err := w.engine.CopyFromContainer(ctx, w.containerName(), client.CopyFromContainerOptions{SourcePath: valuesPath})
	if errdefs.IsNotFound(err) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer copied.Content.Close()
	archive := tar.NewReader(copied.Content)
	header, err := archive.Next()
	if err != nil || header.Typeflag != tar.TypeReg {
		return nil, false, err
	}
	values, err = io.ReadAll(io.LimitReader(archive, history.MaxValues+1))
	return values, true, err
}
