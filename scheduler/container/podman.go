package container

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"

	"github.com/moby/moby/api/types/mount"
)

// checkPathsOnPodman returns an error if the engine is Podman, and the source of a bind mount is missing. Podman would create that
// directory for a request in Docker's format, but refuses a container that is created through its own API.
func (h *helper) checkPathsOnPodman(ctx context.Context, mounts []mount.Mount) error {
	var binds []map[string]string
	for _, m := range mounts {
		if m.Type == mount.TypeBind {
			binds = append(binds, map[string]string{"type": "bind", "source": m.Source, "destination": m.Target})
		}
	}
	if len(binds) == 0 {
		return nil
	}
	header, err := h.send(ctx, http.MethodGet, "/_ping", nil)
	if err != nil || header.Get("Libpod-Api-Version") == "" {
		return err
	}
	// This container never starts. It has the run's name, so that the agent removes it if this process dies.
	probe, _ := json.Marshal(map[string]any{ // Encoding text cannot fail.
		"name": h.containerName(), "image": h.Request.Image, "command": []string{"true"}, "mounts": binds,
		"netns": map[string]string{"nsmode": "none"},
	})
	if _, err := h.send(ctx, http.MethodPost, "/v4.0.0/libpod/containers/create", probe); err != nil {
		return err
	}
	return h.removeContainer(ctx)
}

// send makes a request for which the client has no method, and returns the header of the response.
func (h *helper) send(ctx context.Context, method, path string, body []byte) (http.Header, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://engine"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return h.engine.Dialer()(ctx) }
	response, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusBadRequest {
		var refusal struct{ Message string }
		_ = json.NewDecoder(response.Body).Decode(&refusal) // The status is enough.
		return nil, errors.New(cmp.Or(refusal.Message, response.Status))
	}
	return response.Header, nil
}
