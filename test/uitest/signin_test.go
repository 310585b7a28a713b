package uitest

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const signInSettings = `authToken: {value: to-work}
proxy:
  secret: {value: SECRET}
  userHeader: Remote-User
  groupsHeader: Remote-Groups
  groups: [{name: ops, scope: operate}]`

// signInService sets the cookie of the user in its query, and answers the checks of nginx. Only ada has a group.
func signInService(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/login" {
		http.SetCookie(w, &http.Cookie{Name: "user", Value: r.URL.RawQuery})
		fmt.Fprint(w, "<html><body>signed in")
		return
	}
	if r.URL.Path == "/form" { // It decodes the address to return to, although nginx has not encoded it.
		fmt.Fprintf(w, `<html><a id="back" href="%s" onclick="document.cookie = 'user=ada'">Sign in</a>`, html.EscapeString(r.FormValue("rd")))
		return
	}
	cookie, err := r.Cookie("user")
	if err != nil || cookie.Value == "" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	w.Header().Set("Remote-User", cookie.Value)
	if cookie.Value == "ada" {
		w.Header().Set("Remote-Groups", "staff,ops")
	}
}

const nginxFrame = `daemon off; master_process off; pid pid;
events {}
http {
	access_log off;
	client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
	server { listen %s; %s }
}`

// startNginx runs nginx with the configuration of the manual, and returns its URL. more is added to the server block.
func startNginx(t *testing.T, agent, service, more string) string {
	page, err := os.ReadFile("../../website/access.md")
	testutil.Must(t, err)
	_, locations, _ := strings.Cut(string(page), "```nginx")
	locations, _, _ = strings.Cut(locations, "```")
	locations = strings.NewReplacer("http://127.0.0.1:8080", agent, "http://127.0.0.1:9091", service).Replace(locations)
	dir, address := t.TempDir(), fmt.Sprint("127.0.0.1:", testutil.FreePorts(t, 1)[0])
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), fmt.Appendf(nil, nginxFrame, address, more+locations), 0o600))

	cmd := exec.Command(testutil.Program(t, "nginx", "nginx-light"), "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	cmd.Stderr = t.Output()
	testutil.Must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	testcluster.Eventually(t, "nginx answers", func() error {
		_, err := http.Head("http://" + address)
		return err
	})
	return "http://" + address
}

func TestSignInThroughNginx(t *testing.T) {
	t.Parallel()
	n := start(t, testcluster.Options{Names: []string{"solo"}, Token: "to-work", Web: signInSettings},
		testcluster.Job{Name: "guarded", Schedule: never, Command: "true"}).Nodes[0]
	n.WriteFile("gate.yaml", "dags: [{name: pay, schedule: manual, tasks: [{id: gate, type: approval}]}]")
	command(t, n, "reload", "-token", "to-work")
	service := httptest.NewServer(http.HandlerFunc(signInService))
	t.Cleanup(service.Close)
	site := startNginx(t, n.API(), service.URL, "")
	p := browser.Open(t, browser.Options{})
	p.Expect(`status (of )?40[139]`)

	// A user without a group is told so, and cannot name one.
	p.Visit(service.URL + "/login?eve")
	p.Visit(site + "/")
	p.SeeText("alert-bar", "'eve' is in none of the groups")
	if status := browser.Eval[int](p, "fetch('jobs', {headers: {'Remote-Groups': 'ops'}}).then((r) => r.status)"); status != 403 {
		t.Errorf("with a forged group: %d", status)
	}

	// The page of the service has another origin, and the browser sends the cookie with its form.
	p.Visit(service.URL + "/login?ada")
	browser.Eval[bool](p, fmt.Sprintf(`document.body.innerHTML = '<form method=post action="%s/jobs/guarded/start"><button>Go</button></form>', true`, site))
	p.Click("button")
	p.SeeText("body", "cross-origin request rejected")

	p.Visit(site + "/")
	p.SeeText("header-bar", "Signed in as ada")
	p.Gone(tokenBox)
	examine(t, p, "signed-in", "light")
	press(p, "guarded", "run-button")
	p.Press("2")
	p.Await("the event arrives through the stream", "/guarded started by .*ada/.test(text('recent-events'))")

	// An approval names the user, whatever name the request claims.
	browser.Eval[bool](p, "fetch('dags/pay/trigger', {method: 'POST'}).then((r) => r.ok)")
	testcluster.Eventually(t, "the approval", func() error {
		const approve = `fetch('jobs/pay.gate/decision', {method: 'POST', body: '{"decision": "approve", "by": "bob"}'}).then((r) => r.status)`
		return testcluster.Expect("its status", browser.Eval[int](p, approve), 200)
	})
	testcluster.Eventually(t, "its record", lastOutcome(n, "pay.gate", "success"))
	runs := browser.Eval[string](p, "fetch('jobs/pay.gate/runs').then((r) => r.text())")
	if !strings.Contains(runs, `"by":"ada"`) || strings.Contains(runs, "bob") {
		t.Errorf("the approval: %s", runs)
	}

	browser.Eval[string](p, "document.cookie = 'user='")
	p.Press("g")
	p.SeeText(banner("locked"), "Signed out")
	p.Gone(tokenBox)
}

// A proxy that redirects to its login page returns the user to the run of a report, and to the view that was open.
func TestViewSurvivesSignIn(t *testing.T) {
	t.Parallel()
	const external, name = "https://cron.example", "a/b & ~c #1"
	links := make(chan string, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		links <- string(body)
	}))
	t.Cleanup(receiver.Close)
	hook := fmt.Sprintf(`onFailure: {report: {webhook: {url: {value: %q}, body: "{{ url }}", contentType: text/plain}}}`, receiver.URL)
	n := start(t, testcluster.Options{Names: []string{"solo"}, Token: "to-work", Web: signInSettings + "\nqueryLinks: true\nexternalUrl: " + external},
		testcluster.Job{Name: name, Schedule: "@reboot", Command: "echo disk full >&2; exit 1", More: hook}).Nodes[0]
	service := httptest.NewServer(http.HandlerFunc(signInService))
	t.Cleanup(service.Close)
	site := startNginx(t, n.API(), service.URL, "error_page 401 =302 "+service.URL+"/form?rd=http://$http_host$request_uri;")
	testcluster.Eventually(t, "the report", func() error { return testcluster.Expect("links", len(links), 1) })

	p := browser.Open(t, browser.Options{})
	p.Expect(`status (of )?401|ERR_ABORTED`)
	p.Visit(strings.Replace(<-links, external, site, 1))
	p.Click("#back")
	p.SeeText(jobPage, name, "disk full")
	p.Await("the address names the run", "location.search === '' && location.hash.includes('/run/')")

	p.Click(browser.TestID("tab-firings"))
	p.Choose("job-firings [name=status]", "failure")
	p.ClickButton("job-firings", "7 days")
	view := browser.Eval[string](p, "location.href")
	browser.Eval[string](p, "document.cookie = 'user='")
	p.SeeText(banner("locked"), "Signed out")
	p.Gone(banner("stale"))
	p.Gone(tokenBox)
	p.ClickButton(banner("locked"), "Sign in")
	p.Click("#back")
	p.Await("the same view", "location.href === "+browser.Quote(view))
	p.SeeText("job-firings tbody", "Failed")
}
