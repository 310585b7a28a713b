package access

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/bind"
	"github.com/yacron2/yacron2/ui"
)

// DashboardCommand defines "yacron2 dashboard".
func DashboardCommand(c *base.Command) base.Action {
	c.Describe("Open the dashboard in a browser", "[options]", `
Serves the dashboard on a free port of this machine until Ctrl-C, and prints its
link. The page talks to the agent that the other commands would reach, so that
agent needs no TCP port.

The link contains a random secret, and no request without it reaches the agent.
Anyone who has the link and can reach the port has the same access as this
command. The links that you copy from the page do not contain the secret.

Exit codes: 0 stopped by a signal, 1 the agent cannot be reached or the address is
not available, 2 invalid usage.`)
	address := c.Flags.String("listen", "127.0.0.1:0", "`HOST:PORT` to listen on, such as 0.0.0.0:8080 in a container. The connection is not encrypted.")
	return func(ctx context.Context) error {
		if _, _, err := net.SplitHostPort(*address); err != nil {
			return base.Usagef("-listen=%s: must be HOST:PORT, such as 127.0.0.1:8080", *address)
		}
		if _, err := c.Client.Version(ctx); err != nil {
			return err
		}
		listener, err := net.Listen(bind.TCP(*address))
		if err != nil {
			return err
		}
		ctx, stop := base.UntilStopped(ctx)
		defer stop()
		return serveDashboard(ctx, c, listener)
	}
}

// serveDashboard prints the link, and serves the dashboard until ctx ends.
func serveDashboard(ctx context.Context, c *base.Command, listener net.Listener) error {
	secret := rand.Text()
	server := &http.Server{Handler: withPage(withSecret(secret, agentProxy(c.Client))), ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(ctx, func() { _ = server.Close() }) // Shutdown would wait for the event streams.

	host, port, _ := net.SplitHostPort(listener.Addr().String())
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	c.Notef("The dashboard of %s is at this link until you press Ctrl-C. Keep the link secret.", c.Client.Address())
	c.Printf("http://%s/%s/\n", net.JoinHostPort(host, port), secret)
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// secretHeader carries the secret in the requests of the page. A cookie would not do, because browsers send it to every
// port of a host.
const secretHeader = "Yacron2-Dashboard-Secret" //nolint:gosec // the name of a header

// withPage serves the files of the page, which contain no data, and passes on all other requests.
func withPage(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		file := strings.TrimPrefix(r.URL.Path, "/ui/")
		if r.URL.Path == "/" {
			file = ui.Index
		}
		if !ui.Serve(w, r, file, func(http.Header) {}) {
			next.ServeHTTP(w, r)
		}
	})
}

// withSecret passes on the requests that have the secret in secretHeader or at the beginning of their path. The printed
// link itself leads to the page, which takes the secret out of its address. No link that a user copies can then contain it.
func withSecret(secret string, next http.Handler) http.Handler {
	next = http.NewCrossOriginProtection().Handler(next)
	isSecret := func(text string) bool { return subtle.ConstantTimeCompare([]byte(text), []byte(secret)) == 1 }
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		first, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case isSecret(r.Header.Get(secretHeader)):
			next.ServeHTTP(w, r)
		case !isSecret(first):
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(http.StatusForbidden)
			_ = json.NewEncoder(w).Encode(api.ErrorBody{Error: "open the link that yacron2 dashboard has printed", Code: api.CodeLocalOnly})
		case rest == "":
			http.Redirect(w, r, "/?secret="+secret, http.StatusFound)
		default:
			http.StripPrefix("/"+secret, next).ServeHTTP(w, r)
		}
	})
}

// agentProxy forwards requests to the agent.
func agentProxy(agent *api.Client) http.Handler {
	return &httputil.ReverseProxy{
		Transport: agent,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.Header.Del("Origin") // withSecret has checked it, and the agent has a different origin.
			r.Out.Header.Del("Cookie") // These belong to other programs on this host.
			r.Out.Header.Del(secretHeader)
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			w.Header().Set("Yacron2-Agent-Unreachable", "true") // The page treats this like a connection that has failed.
			http.Error(w, "the agent is not responding: "+err.Error(), http.StatusBadGateway)
		},
		ErrorLog: log.New(io.Discard, "", 0), // The page reports a stream that breaks.
	}
}
