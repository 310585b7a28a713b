package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
)

const (
	pathApply = "/apply"
	// maxBundleBytes limits the body of POST /apply, which has the archive in base64.
	maxBundleBytes = bundle.MaxArchive/3*4 + maxBodyBytes
)

// bodyLimit returns how many bytes the body of a request may have.
func bodyLimit(r *http.Request) int64 {
	if r.URL.Path == pathApply {
		return maxBundleBytes
	}
	return maxBodyBytes
}

func (h *handler) applyStatus(w http.ResponseWriter, r *http.Request) error {
	status, err := h.Apply.Status(r.Context())
	if err != nil {
		return err
	}
	return h.json(w, status)
}

// apply switches all nodes to a signed version, and answers 422 if one of them rejects it.
func (h *handler) apply(w http.ResponseWriter, r *http.Request) error {
	if h.Current().Apply == nil {
		return conflict(apply.ErrDisabled.Error())
	}
	b, err := readBody[api.Bundle](r.Body, "statement, signature and content")
	if err != nil {
		return err
	}
	result, err := h.Apply.Apply(r.Context(), b)
	switch {
	case errors.Is(err, apply.ErrInvalid):
		return badRequest(err.Error())
	case errors.Is(err, apply.ErrUntrusted):
		h.Logger.Warn("rejected a version", "via", origin(r), "from", clientOf(r), "error", err)
		return &statusError{status: http.StatusForbidden, text: err.Error()}
	case errors.Is(err, apply.ErrConflict), errors.Is(err, apply.ErrDisabled):
		return conflict(err.Error())
	case err != nil:
		return unavailable(err.Error())
	case !result.Applied:
		return h.jsonStatus(w, http.StatusUnprocessableEntity, result)
	}
	signed, _ := bundle.Parse(b) // Apply has checked it
	detail := fmt.Sprintf("version %d, signed by %s", signed.Version, signed.Fingerprint())
	if signed.Note != "" {
		detail += ": " + signed.Note
	}
	h.recordAction(r, api.Action{Action: "apply", Detail: detail})
	return h.json(w, result)
}

// appliedVersion serves a version with its files, which may contain secrets.
func (h *handler) appliedVersion(w http.ResponseWriter, r *http.Request) error {
	number, _ := strconv.ParseInt(r.PathValue("version"), 10, 64) // no version is 0
	b, err := h.Apply.Bundle(number)
	switch {
	case errors.Is(err, apply.ErrUnknown):
		return errNotFound
	case err != nil:
		return err
	}
	return h.json(w, b)
}
