package config

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSessionsOfMachineJobs(t *testing.T) {
	dir := directoryWith(t, map[string]string{"crontab": "* * * * * root x\n", "cron.d/a": "", "users/alice": "* * * * * y\n"})
	for _, debian := range []bool{true, false} {
		host := testHost{root: true, debian: debian, files: map[string]string{
			"/etc/pam.d/cron":               "account required pam_unix.so\nsession required pam_limits.so\nsession required pam_loginuid.so\n",
			"/etc/security/limits.d/a.conf": "alice - priority 5\nroot - priority 6\n",
			"/etc/passwd":                   "alice:x:1001:1002::/:/bin/sh\n",
			"/etc/shadow":                   "alice:*:1:::::30000:\n",
		}}
		cfg, diags := loadMachine(t, dir, host, "")
		if len(diags) != 1 || diags[0].Severity != Note || diags[0].Line != 3 || !strings.Contains(diags[0].Message, "pam_loginuid") {
			t.Errorf("%v", diags)
		}
		c, end := jobNamed(t, cfg, "alice:y").Crontab, time.Unix(30000*86400, 0)
		if *c.Session.Priority != 5 || c.Refusal(end.Add(-time.Second)) != "" || c.Refusal(end) != "the account alice expired on 2052-02-20" {
			t.Errorf("%+v", c)
		}
		if limited := jobNamed(t, cfg, "crontab:x").Crontab.Session.Priority != nil; limited != debian {
			t.Errorf("debian %v: root's system job has limits: %v", debian, limited)
		}
		for _, path := range []string{"/etc/shadow", "/etc/pam.d/cron", "/etc/security/limits.conf", "/etc/security/limits.d"} {
			if !slices.Contains(cfg.Files, absolute(path)) {
				t.Errorf("%s is not watched", path)
			}
		}
	}
}
