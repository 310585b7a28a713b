package config

import (
	"slices"
	"testing"
)

func TestStopsUnderSystemd(t *testing.T) {
	for line, want := range map[string]bool{
		`test -x /usr/bin/renew -a \! -d /run/systemd/system && perl -e 'sleep 5; exit' && renew -q`: true,
		`[ ! -d /run/systemd/system ] && [ -x /usr/bin/work ] && work >/dev/null 2>&1`:               true,
		`[ -x /usr/bin/work ] && [  !  -e  "/run/systemd/system/" ] && work | logger`:                true,
		`command -v work >/dev/null && ! test -d /run/systemd/system && work`:                        true,
		`test ! -d /run/systemd/system -a -x /usr/bin/work && { cd /; work || retry; }`:              true,
		`[ '!' -d /run/systemd/system ] && if check; then work; fi # daily; see the timer`:           true,

		// In these lines, a real command can exit with 1.
		`test -e /run/systemd/system || work`:                                 false,
		`test -d /run/systemd/system && work`:                                 false,
		`work && test ! -d /run/systemd/system && more`:                       false,
		`test ! -d /run/systemd/system && work; more`:                         false,
		`test ! -d /run/systemd/system && work & more`:                        false,
		`test ! -d /run/systemd/system && work || more`:                       false,
		`test ! -d /run/systemd/system && if a; then b; fi; if c; then d; fi`: false,
		`test ! -d /run/systemd/system -o -e /etc/force && work`:              false,
		`! test ! -d /run/systemd/system && work`:                             false,
		`test ! -e /run/systemd/system/work.timer && work`:                    false,
		`ssh db 'true && test ! -d /run/systemd/system && work'`:              false,
		`test -x /usr/bin/work && work`:                                       false,
	} {
		if got := stopsUnderSystemd(line); got != want {
			t.Errorf("%s: got %t, want %t", line, got, want)
		}
	}
}

func TestGuardIsAcceptedOnlyUnderSystemd(t *testing.T) {
	const crontab = "@daily test ! -d /run/systemd/system && renew\n@daily dump\n"
	withSystemd := berlinRoot
	withSystemd.files = map[string]string{systemdDir: ""}
	for _, c := range []struct {
		host testHost
		job  string
		want []int
	}{
		{withSystemd, "alice:renew", []int{1, 24}},
		{withSystemd, "alice:dump", []int{24}},
		{berlinRoot, "alice:renew", []int{24}},
	} {
		cfg, _ := loadOverrides(t, c.host, crontab, `{jobs: ["*"], failsWhen: {exceptCodes: [24]}}`)
		if got := jobNamed(t, cfg, c.job).FailsWhen.ExceptCodes; !slices.Equal(got, c.want) {
			t.Errorf("%s with the files %v accepts %v, want %v", c.job, c.host.files, got, c.want)
		}
	}
}
