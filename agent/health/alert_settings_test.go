package health

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCompareAlerts(t *testing.T) {
	t.Parallel()
	own := AlertSettings{OnProblem: []byte("p"), Secrets: []byte("s")}
	differs := func(part string) AlertComparison {
		return AlertComparison{Difference: "The voters have different settings for alerts: a differs from b in " + part + "."}
	}
	for name, c := range map[string]struct {
		edit func(*AlertSettings, *Host)
		want AlertComparison
	}{
		"same":           {func(*AlertSettings, *Host) {}, AlertComparison{}},
		"no section":     {func(s *AlertSettings, _ *Host) { *s = AlertSettings{Links: true} }, differs("onProblem")},
		"heartbeat":      {func(s *AlertSettings, _ *Host) { s.Heartbeat = []byte("h") }, differs("heartbeat")},
		"secret":         {func(s *AlertSettings, _ *Host) { s.Secrets = []byte("t") }, differs("the value of a secret")},
		"unknown secret": {func(s *AlertSettings, _ *Host) { s.Secrets = nil }, AlertComparison{}},
		"links":          {func(s *AlertSettings, _ *Host) { s.Links = true }, differs("whether web.externalUrl is set")},
		"worker":         {func(s *AlertSettings, h *Host) { s.Links, h.Worker = true, true }, AlertComparison{}},
		"down":           {func(s *AlertSettings, h *Host) { s.Links, h.Down = true, true }, AlertComparison{Incomplete: true}},
		"switching":      {func(s *AlertSettings, _ *Host) { s.Links, s.Version = true, 2 }, AlertComparison{Incomplete: true}},
	} {
		other, host := own, Host{Name: "b"}
		c.edit(&other, &host)
		host.Report.Alerts = other.Digest("salt")
		assert.Equal(t, c.want, CompareAlerts(own, []Host{{Name: "a"}, host, {Name: "previous-version"}}), name)
	}
	assert.NotEqual(t, own.Digest("one").Secrets, own.Digest("two").Secrets, "digests with different salts")
}
