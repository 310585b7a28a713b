package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

const (
	pathApply = "/apply"
	// maxBundleBytes limits the body of POST /apply, which has the archive in base64.
	maxBundleBytes = bundle.MaxArchive/3*4 + maxBodyBytes
)

// bodyLimit returns how many bytes the body of a request may have.
func bodyLimit(r *http.Request) int64 {
	switch r.URL.Path {
	case pathApply:
		return maxBundleBytes
	case pathOrders:
		return maxOrderBytes
	}
	return maxBodyBytes
}

// applyRoutes show and change the applied jobs.
type applyRoutes struct {
	local    localNode
	versions *apply.Node
	actions  actionLog
	log      hclog.Logger
}

func (h *applyRoutes) status(w response, r *http.Request) error {
	return w.result(h.versions.Status(r.Context()))
}

// apply switches all nodes to a signed version, and answers 422 if one of them rejects it.
func (h *applyRoutes) apply(w response, r *http.Request) error {
	if h.local.Config().Apply == nil {
		return conflict(apply.ErrDisabled.Error())
	}
	b, err := readBody[api.Bundle](r.Body, "statement, signature and content")
	if err != nil {
		return err
	}
	result, err := h.versions.Apply(r.Context(), b)
	switch {
	case errors.Is(err, apply.ErrInvalid), errors.Is(err, config.ErrProject), errors.Is(err, config.ErrOlderMember):
		return badRequest(err.Error())
	case errors.Is(err, apply.ErrUntrusted):
		h.log.Warn("rejected a version", "via", requesterOf(r), "from", clientOf(r), "error", err)
		return &statusError{status: http.StatusForbidden, text: err.Error()}
	case errors.Is(err, apply.ErrConflict), errors.Is(err, apply.ErrDisabled), errors.Is(err, apply.ErrWorker):
		return conflict(err.Error())
	case errors.Is(err, apply.ErrUnconfirmed):
		h.actions.record(r, applyAction(b), err)
		fallthrough
	case err != nil:
		return unavailable(err.Error())
	case !result.Passed:
		return w.jsonStatus(http.StatusUnprocessableEntity, result)
	case result.Applied:
		h.actions.record(r, applyAction(b), nil)
	}
	return w.json(result)
}

// applyAction describes a version that Apply has checked.
func applyAction(b api.Bundle) api.Action {
	signed, _ := bundle.Parse(b)
	detail := fmt.Sprintf("version %d, signed by %s", signed.Version, signed.Fingerprint())
	if signed.Note != "" {
		detail += ": " + signed.Note
	}
	return api.Action{Action: "apply", Detail: detail}
}

// version serves a version with its files, which may contain secrets.
func (h *applyRoutes) version(w response, r *http.Request) error {
	number, _ := strconv.ParseInt(r.PathValue("version"), 10, 64) // no version is 0
	b, err := h.versions.Bundle(number)
	if errors.Is(err, apply.ErrUnknown) {
		return errNotFound
	}
	return w.result(b, err)
}
