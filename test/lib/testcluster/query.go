package testcluster

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// AwaitAPI waits until the agent responds. Before that it may not have installed its signal handlers.
func (n *Node) AwaitAPI() {
	n.tb.Helper()
	Eventually(n.tb, "the API of "+n.NodeName, func() error {
		if !n.Running() {
			n.tb.Fatalf("%s has exited", n.NodeName)
		}
		_, err := n.Cluster()
		return err
	})
}

// Get returns the response body of a GET request without a token. Any status but 200 is an error.
func (n *Node) Get(path string) (string, error) {
	transport := &http.Transport{DisableKeepAlives: true}
	base := n.API()
	if n.Socket != "" {
		base = "http://agent"
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", n.Socket)
		}
	}
	resp, err := (&http.Client{Transport: transport, Timeout: Patience}).Get(base + path)
	if err != nil {
		return "", fmt.Errorf("%s: %w", n.NodeName, err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: GET %s: %s: %s", n.NodeName, path, resp.Status, body)
	}
	return string(body), err
}

// MustGet is like Get, but an error fails the test.
func (n *Node) MustGet(path string) string {
	n.tb.Helper()
	body, err := n.Get(path)
	testutil.Must(n.tb, err)
	return body
}

// Logged returns the condition that the node has logged a line with all these texts.
func (n *Node) Logged(texts ...string) func() error { return n.LoggedAfter(0, texts...) }

// LoggedAfter is like Logged, but ignores the log before a byte offset.
func (n *Node) LoggedAfter(offset int, texts ...string) func() error {
	return func() error {
		for line := range strings.Lines(n.Log()[offset:]) {
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) }) {
				return nil
			}
		}
		return fmt.Errorf("%s: no log line with %q", n.NodeName, texts)
	}
}
