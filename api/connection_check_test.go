package api

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestConnectionCheckComesBeforeTheRequest(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	defer server.Close()
	for _, verdict := range []error{errors.New("refused"), nil} {
		c := client(t, ClientConfig{Address: server.URL}).WithConnectionCheck(func(context.Context, net.Conn) error { return verdict })
		if _, err := c.Version(t.Context()); !errors.Is(err, verdict) {
			t.Errorf("the error is %v, want %v", err, verdict)
		}
		c.Close()
	}
	if n := requests.Load(); n != 1 {
		t.Errorf("the server has received %d requests, want only the accepted one", n)
	}
}
