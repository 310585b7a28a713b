package config

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSessionsOfMachineJobs(t *testing.T) {
	dir := directoryWith(t, map[string]string{"crontab": "* * * * * root x\n", "cron.d/a": "", "users/alice": "* * * * * y\n"})
	for _, debian := range []bool{true, false} {
		t.Run(fmt.Sprint("debian=", debian), func(t *testing.T) {
			host := testHost{root: true, debian: debian, files: map[string]string{
				"/etc/pam.d/cron":               "account required pam_unix.so\nsession required pam_limits.so\nsession required pam_loginuid.so\n",
				"/etc/security/limits.d/a.conf": "alice - priority 5\nroot - priority 6\n",
				"/etc/passwd":                   "alice:x:1001:1002::/:/bin/sh\n",
				"/etc/shadow":                   "alice:*:1:::::30000:\n",
			}}
			cfg, diags := loadMachine(t, dir, host, "")
			require.Len(t, diags, 1, "diagnostics")
			assert.Equal(t, Note, diags[0].Severity, "severity")
			assert.Equal(t, 3, diags[0].Line, "line of the note")
			assert.Contains(t, diags[0].Message, "pam_loginuid", "text of the note")

			c, end := jobNamed(t, cfg, "alice:y").Crontab, time.Unix(30000*86400, 0)
			assert.Equal(t, 5, *c.Session.Priority, "priority of alice's job")
			assert.Empty(t, c.Refusal(end.Add(-time.Second)), "refusal before the account expires")
			assert.Equal(t, "the account alice expired on 2052-02-20", c.Refusal(end), "refusal when the account expires")
			if limited := jobNamed(t, cfg, "crontab:x").Crontab.Session.Priority != nil; limited != debian {
				t.Errorf("debian %v: root's system job has limits: %v", debian, limited)
			}
			for _, path := range []string{"/etc/shadow", "/etc/pam.d/cron", "/etc/security/limits.conf", "/etc/security/limits.d"} {
				if !slices.Contains(cfg.Files, absolute(path)) {
					t.Errorf("%s is not watched", path)
				}
			}
		})
	}
}
