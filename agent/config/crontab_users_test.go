package config

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// namesakeHost has a program with the name of the account alice.
type namesakeHost struct{ testHost }

func (namesakeHost) Executable(name string) bool { return name == "alice" || name == "sync" }

func TestFirstWordThatIsBothAnAccountAndAProgram(t *testing.T) {
	for crontab, c := range map[string]struct {
		findings []Severity
		hasUser  bool
	}{
		"@hourly alice cd /srv; dump\n":                   {findings: []Severity{Warning}},
		"@hourly alice [ -x /bin/dump ] && dump\n":        {findings: []Severity{Warning}},
		"@hourly alice /bin/dump\n":                       {findings: []Severity{Note}},
		"@hourly alice cd /srv\n@hourly /bin/dump\n":      {findings: []Severity{Warning}},
		"@hourly alice --dump\n":                          {},
		"@hourly sync /srv\n":                             {},
		"@hourly alice cd /srv\n@hourly root /bin/dump\n": {hasUser: true},
	} {
		host := namesakeHost{testHost{root: true, files: map[string]string{}}}
		cfg, diags := Load(Sources{Inline: []Inline{{"a.crontab", crontab}}, Host: host})
		require.NotNil(t, cfg, "%q should load: %v", crontab, diags)
		var findings []Severity
		for _, d := range slices.DeleteFunc(diags, func(d Diagnostic) bool { return d.Key != "user" }) {
			findings = append(findings, d.Severity)
		}
		assert.Equal(t, c.findings, findings, "findings about %q", crontab)
		assert.Equal(t, c.hasUser, cfg.Jobs[0].User != nil, "whether the first entry of %q has a user", crontab)
	}
}
