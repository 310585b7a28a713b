package httpapi

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// pathRestore is the one route whose body may exceed maxBodyBytes. The free disk space limits it.
const pathRestore = "/snapshot/restore"

// saveSnapshot streams a backup of the history.
func (h *archiveRoutes) saveSnapshot(w response, r *http.Request) error {
	head := w.Header()
	w.setExtra(head)
	head.Set("X-Content-Type-Options", "nosniff")
	head.Set("Content-Type", "application/gzip")
	head.Set("Cache-Control", "no-store")
	if r.Method == http.MethodHead {
		return nil
	}
	err := h.archive.Save(transfer{w: w})
	h.actions.record(r, api.Action{Action: "snapshot"}, err)
	if err != nil {
		h.log.Warn("the snapshot is incomplete", "error", err)
		panic(http.ErrAbortHandler) // the only way to tell the client after the status was sent
	}
	return nil
}

// restoreSnapshot adds the records of a backup to the archive. Its beginning is an action of its own, so that
// even a crash leaves no restored records without their author.
func (h *archiveRoutes) restoreSnapshot(w response, r *http.Request) error {
	n, err := h.archive.Restore(r.Context(), transfer{w, r.Body}, func(records int) {
		h.actions.record(r, api.Action{Action: "restore", Detail: fmt.Sprintf("began with %d records", records)}, nil)
	})
	switch {
	case errors.Is(err, archive.ErrSnapshot):
		return badRequest(err.Error())
	case errors.Is(err, archive.ErrNoFile), errors.Is(err, archive.ErrDiskFull):
		return conflict(err.Error())
	}
	h.actions.keep(r, api.Action{Action: "restore", Detail: fmt.Sprintf("%d of %d records added", n.Added, n.Records)}, err)
	if err != nil {
		return unavailable("only a part of the snapshot was restored: " + err.Error())
	}
	return w.json(api.Restored(n))
}

// transfer reads and writes the bodies of a request that may take any time, as long as it makes progress.
type transfer struct {
	w    http.ResponseWriter
	body io.Reader
}

func (t transfer) Write(p []byte) (int, error) {
	limitWrite(t.w)
	return t.w.Write(p)
}

func (t transfer) Read(p []byte) (int, error) {
	c := http.NewResponseController(t.w)
	_ = c.SetReadDeadline(time.Now().Add(requestTimeout))
	n, err := t.body.Read(p)
	if errors.Is(err, io.EOF) {
		_ = c.SetReadDeadline(time.Time{}) // it would cancel the request
	}
	return n, err
}
