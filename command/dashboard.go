package command

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/bind"
	"github.com/yacron2/yacron2/ui"
)

func dashboardCommand(c *command) action {
	c.describe("Open the dashboard in a browser", "[options]", `
Serves the dashboard on a free port of this machine until Ctrl-C, and prints its
link. The page talks to the agent that the other commands would reach, so that
agent needs no TCP port.

The link contains a random secret, and every request without it is refused. Anyone
who has the link and can reach the port has the same access as this command.

Exit codes: 0 stopped by a signal, 1 the agent cannot be reached or the address is
not available, 2 invalid usage.`)
	address := c.flags.String("listen", "127.0.0.1:0", "`HOST:PORT` to listen on, such as 0.0.0.0:8080 in a container. The connection is not encrypted.")
	return func(ctx context.Context) error {
		if _, _, err := net.SplitHostPort(*address); err != nil {
			return usagef("-listen=%s: must be HOST:PORT, such as 127.0.0.1:8080", *address)
		}
		if _, err := c.client.Version(ctx); err != nil {
			return err
		}
		listener, err := net.Listen(bind.TCP(*address))
		if err != nil {
			return err
		}
		ctx, stop := untilStopped(ctx)
		defer stop()
		return c.serveDashboard(ctx, listener)
	}
}

// serveDashboard prints the link, and serves the dashboard until ctx ends.
func (c *command) serveDashboard(ctx context.Context, listener net.Listener) error {
	secret := rand.Text()
	server := &http.Server{Handler: withSecret(secret, dashboardHandler(c.client)), ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() }) // Shutdown would wait for the event streams.

	host, port, _ := net.SplitHostPort(listener.Addr().String())
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	c.notef("The dashboard of %s is at this link until you press Ctrl-C. Keep the link secret.", c.client.Address())
	c.printf("http://%s/%s/\n", net.JoinHostPort(host, port), secret)
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// withSecret passes on the requests whose path begins with the secret, and removes it. The page uses only relative
// addresses, so each of its requests has the secret. A cookie would not do, because browsers send it to every port of a host.
func withSecret(secret string, next http.Handler) http.Handler {
	next = http.NewCrossOriginProtection().Handler(http.StripPrefix("/"+secret, next))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		first, _, hasSlash := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case subtle.ConstantTimeCompare([]byte(first), []byte(secret)) != 1:
			http.Error(w, "open the link that yacron2 dashboard has printed", http.StatusForbidden)
		case !hasSlash:
			http.Redirect(w, r, "/"+secret+"/", http.StatusFound)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// dashboardHandler serves the files of the page, and forwards all other requests to the agent.
func dashboardHandler(agent *api.Client) http.Handler {
	proxy := &httputil.ReverseProxy{
		Transport: agent,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.Header.Del("Origin") // withSecret has checked it, and the agent has a different origin.
			r.Out.Header.Del("Cookie") // These belong to other programs on this host.
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, "the agent is not responding: "+err.Error(), http.StatusBadGateway)
		},
		ErrorLog: log.New(io.Discard, "", 0), // The page reports a stream that breaks.
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		file := strings.TrimPrefix(r.URL.Path, "/ui/")
		if r.URL.Path == "/" {
			file = ui.Index
		}
		if !ui.Serve(w, r, file, func(http.Header) {}) {
			proxy.ServeHTTP(w, r)
		}
	})
}
