package uitest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// proxy sits between a page and its agent. It can fail a path or delay a response.
type proxy struct {
	URL string

	mu      sync.Mutex
	refused string
	held    string
	got     chan struct{} // closed when the held response has arrived
	release chan struct{}
	begun   bool // forward the first byte of the held response
}

// behind puts a proxy in front of an agent.
func behind(t *testing.T, n *testcluster.Node) *proxy {
	t.Helper()
	target, err := url.Parse(n.API())
	if err != nil {
		t.Fatal(err)
	}
	var transport http.RoundTripper
	if n.Socket != "" {
		target = &url.URL{Scheme: "http", Host: "localhost"}
		transport = &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", n.Socket)
		}}
	}
	p := &proxy{}
	s := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		Transport:      transport,
		FlushInterval:  -1, // forward events immediately
		ModifyResponse: p.hold,
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { /* the agent or the page is gone */ },
	})
	inner := s.Config.Handler
	s.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.refuses(r.URL.Path) {
			http.Error(w, "upstream is tired", http.StatusBadGateway)
			return
		}
		inner.ServeHTTP(w, r)
	})
	p.URL = s.URL
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return p
}

func (p *proxy) refuses(path string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return path == p.refused
}

// refuse makes requests for a path fail; "" ends that.
func (p *proxy) refuse(path string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refused = path
}

// holdNext delays the next response for a path. The first returned function waits until the agent has
// responded, and the second forwards the response.
func (p *proxy) holdNext(path string) (given, pass func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held, p.got, p.release = path, make(chan struct{}), make(chan struct{})
	got, release := p.got, p.release
	return func() { <-got }, sync.OnceFunc(func() { close(release) })
}

// holdRest is like holdNext, but forwards the headers and the first byte.
func (p *proxy) holdRest(path string) (given, pass func()) {
	given, pass = p.holdNext(path)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.begun = true
	return given, pass
}

// heldBack is an empty reader that blocks until it is released.
type heldBack struct {
	ctx     context.Context
	release chan struct{}
}

func (h heldBack) Read([]byte) (int, error) {
	select {
	case <-h.release:
		return 0, io.EOF
	case <-h.ctx.Done():
		return 0, h.ctx.Err()
	}
}

// hold delays a response if holdNext or holdRest asked for that.
func (p *proxy) hold(resp *http.Response) error {
	p.mu.Lock()
	if resp.Request.URL.Path != p.held {
		p.mu.Unlock()
		return nil
	}
	p.held = ""
	got, release, begun := p.got, p.release, p.begun
	p.begun = false
	p.mu.Unlock()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	close(got)
	if begun {
		resp.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body[:1]), heldBack{resp.Request.Context(), release}, bytes.NewReader(body[1:])))
		return nil
	}
	select {
	case <-release:
	case <-resp.Request.Context().Done():
	}
	return nil
}

// loseResponses makes the page lose the response to each action, after the agent has carried it out.
const loseResponses = `window.fetch = ((send) => async (path, init) => {
	const response = await send(path, init);
	if (init.method === 'POST') throw new TypeError('Failed to fetch');
	return response;
})(fetch)`

// noTimeouts makes a page wait for a held response, however long the test takes.
const noTimeouts = "AbortSignal.timeout = () => new AbortController().signal"

// A late response does not overwrite newer data.
func TestLateAnswer(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: g.wait()})
	x := behind(t, n)
	p := browser.Open(t, browser.Options{})
	p.Inject(noTimeouts)
	p.Visit(x.URL + "/")
	p.SeeText(row("job"), "has not run yet")
	const answers = `performance.getEntriesByType('resource').filter((e) => e.name.includes('/job-groups?') && e.responseEnd > 0).length`
	before := browser.Eval[int](p, answers)
	given, pass := x.holdNext("/job-groups")
	defer pass()
	p.Press("g")
	given()
	press(p, "job", "run-button")
	p.SeeText(row("job"), "running")
	pass()
	p.Await("the late answer", fmt.Sprintf("%s > %d", answers, before))
	browser.Eval[bool](p, "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))") // wait for rendering
	if got := p.Text(row("job")); !strings.Contains(got, "Running since") {
		t.Errorf("the late answer is shown: %q", got)
	}
	g.open(t)
	p.SeeText(row("job"), "done")
}

// The rejection of a request sent before a token was entered does not invalidate that token.
func TestLateRefusal(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Names: []string{"solo"}, Token: "to-work", Web: "authToken: {value: to-work}"}, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	x := behind(t, c.Nodes[0])
	given, pass := x.holdRest("/cluster")
	defer pass()
	p := browser.Open(t, browser.Options{})
	p.Inject(noTimeouts)
	p.Expect(`(status 401|status of 401)`)
	p.Visit(x.URL + "/")
	p.See(tokenBox)
	given()
	p.Type(tokenInput, "to-work")
	p.Press("\r")
	p.See(row("job"))
	pass()
	press(p, "job", "run-button")
	testcluster.Eventually(t, "the run", lastOutcome(c.Nodes[0], "job", "success"))
	p.Gone(tokenBox)
}

// If only the cluster request fails, the cluster is not shown as healthy.
func TestClusterRequestFails(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "job", Schedule: never, Command: "true", Policy: "Leader"})
	x := behind(t, c.Nodes[0])
	p := browser.Open(t, browser.Options{})
	p.Visit(x.URL + "/#nodes")
	p.SeeText(panel, "quorum ok")
	p.Gone(banner("cluster-stale"))
	p.Expect(`502`)
	x.refuse("/cluster")
	p.SeeText(banner("cluster-stale"), "upstream is tired")
	p.Await("the panel is marked", "one("+browser.Quote(panel)+").matches('.old')")
	p.Press("w")
	p.SeeText(browser.TestID("wallboard"), "STALE DATA")
	p.Press("\x1b")
	x.refuse("")
	p.Gone(banner("cluster-stale"))
	p.Await("the panel is good", "!one("+browser.Quote(panel)+").matches('.old')")
}

// Without the agent's list of problems, the headline does not claim that all is well.
func TestProblemsRequestFails(t *testing.T) {
	t.Parallel()
	x := behind(t, alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"}))
	x.refuse("/problems")
	p := browser.Open(t, browser.Options{})
	p.Expect(`502`)
	p.Visit(x.URL + "/")
	p.SeeText(headline, "could not be loaded")
	x.refuse("")
	p.SeeText(headline, "All is well")
}
