package httpapi

import (
	"cmp"
	"net/http"

	"github.com/yacron2/yacron2/api"
)

// recordAction records a request that was carried out.
func (h *handler) recordAction(r *http.Request, a api.Action) {
	h.logRequest(r, cmp.Or(a.Job, a.Match))
}
