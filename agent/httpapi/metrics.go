package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/internal/exposition"
)

// pathMetrics is where Prometheus scrapes.
const pathMetrics = "/metrics"

func (h *handler) metricsOn() bool { return h.web().Metrics.Enabled }

func (h *handler) metrics(w http.ResponseWriter, r *http.Request) error {
	format := exposition.Negotiate(r.Header.Values("Accept"))
	return h.large(w, r, format.ContentType(), func() ([]byte, error) {
		body, err := h.Metrics(format)
		if err != nil {
			h.Logger.Error("failed to gather some metrics", "error", err)
		}
		return body, nil
	})
}
