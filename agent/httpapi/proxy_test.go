package httpapi

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The scope operate also shows the sums of secrets, on a route that needs only read.
func TestScopeOfGroupStaysWithItsJobs(t *testing.T) {
	u := proxyUser{groups: []config.ProxyGroup{{Scope: config.ScopeRead}, {Scope: config.ScopeOperate, Jobs: []string{"mine"}}}}
	if got := u.tokenFor(scopeRead); got.scope != scopeRead || got.jobs != "" {
		t.Errorf("got %+v", got)
	}
}

func TestProxyAloneClosesAPIAndItsChangeEndsStreams(t *testing.T) {
	s := guarded(nil)
	allow := func(group string) {
		settings, err := NewSettings(&config.Web{Proxy: &config.Proxy{Secret: config.Secret{Value: "s"}, Groups: []config.ProxyGroup{{Name: group}}}}, "")
		testutil.Must(t, err)
		testutil.Must(t, s.Apply(settings))
	}
	allow("ops")
	if code := ask(s, "GET", "/jobs", nil).StatusCode; code != 401 {
		t.Errorf("without the secret: %d", code)
	}
	streams := s.guard.Load().streams
	allow("ops")
	testutil.Must(t, streams.Err())
	allow("billing")
	if streams.Err() == nil {
		t.Error("the streams of a removed group stay open")
	}
	if _, err := NewSettings(&config.Web{Proxy: &config.Proxy{}}, ""); err == nil {
		t.Error("a proxy without a secret is accepted")
	}
}

func TestReadFromOtherSite(t *testing.T) {
	for name, c := range map[string]struct {
		header http.Header
		want   bool
	}{
		"link":                        {nil, false},
		"dashboard":                   {http.Header{"Origin": {"http://cron.example"}}, false},
		"other host":                  {http.Header{"Origin": {"http://other.example"}}, true},
		"other port":                  {http.Header{"Origin": {"http://cron.example:81"}}, true},
		"sandboxed page":              {http.Header{"Origin": {"null"}}, true},
		"HTTPS with a rewritten Host": {http.Header{"Origin": {"https://public.example"}, "Sec-Fetch-Site": {"same-origin"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := fromOtherSite(&http.Request{Method: http.MethodGet, Host: "cron.example", Header: c.header}); got != c.want {
				t.Errorf("got %v", got)
			}
		})
	}
}

func TestProxyNeedsItsSecret(t *testing.T) {
	proxy := config.Proxy{
		Secret: config.Secret{Value: "right"}, UserHeader: "User", GroupsHeader: "Groups", GroupsSeparator: ",",
		Groups: []config.ProxyGroup{{Name: "ops", Scope: config.ScopeRead}},
	}
	settings, err := NewSettings(&config.Web{Proxy: &proxy}, "")
	testutil.Must(t, err)
	s := guarded(nil)
	testutil.Must(t, s.Apply(settings))
	for secret, want := range map[string]int{"right": 204, "wrong": 401, "": 401} {
		header := map[string]string{"Authorization": "Bearer " + secret, "User": "operator", "Groups": "ops"}
		assert.Equal(t, want, ask(s, "GET", "/jobs", header).StatusCode, "status with the secret %q", secret)
	}
}
