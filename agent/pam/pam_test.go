package pam

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/run"
)

type files = map[string]string

var (
	alice = Account{Name: "alice", UID: 1001, GID: 1001, Groups: []uint32{1001, 50}}
	bob   = Account{Name: "bob", UID: 1002, GID: 100}
	root  = Account{Name: "root"}
)

func read(debian bool, all files) *Service {
	glob := func(pattern string) []string {
		return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { ok, _ := path.Match(pattern, name); return !ok })
	}
	return Cron(Machine{
		Debian: debian,
		ReadFile: func(name string) ([]byte, error) {
			if text, ok := all[name]; ok {
				return []byte(text), nil
			}
			return nil, fs.ErrNotExist
		},
		Glob:   glob,
		Exists: func(pattern string) bool { return len(glob(pattern)) > 0 },
		GroupID: func(name string) (uint32, bool) {
			gid, ok := map[string]uint32{"root": 0, "staff": 50, "users": 100, "alice": 1001}[name]
			return gid, ok
		},
	})
}

// describe writes a session as words, such as "nofile=10:20".
func describe(s run.Session) string {
	var words []string
	value := func(v *uint64) string {
		switch {
		case v == nil:
			return ""
		case *v == run.Unlimited:
			return "max"
		}
		return fmt.Sprint(*v)
	}
	for _, item := range slices.Sorted(maps.Keys(s.Rlimits)) {
		words = append(words, item+"="+value(s.Rlimits[item].Soft)+":"+value(s.Rlimits[item].Hard))
	}
	if s.Priority != nil {
		words = append(words, fmt.Sprint("priority=", *s.Priority))
	}
	if s.Umask != nil {
		words = append(words, fmt.Sprintf("umask=%03o", *s.Umask))
	}
	if s.GroupUmask {
		words = append(words, "usergroups")
	}
	if s.NoNewPrivs {
		words = append(words, "nonewprivs")
	}
	return strings.Join(words, " ")
}

func TestLimits(t *testing.T) {
	for _, test := range []struct{ name, conf, alice, bob, root string }{
		{"user", "alice soft nofile 10 # why\n\n  alice\tHARD NoFile 20\nroot - core 0", "nofile=10:20", "", "core=0:0"},
		{"ranks", "alice soft nproc 1\n@staff soft nproc 2\n@users soft nproc 3\n* soft nproc 4\n* hard nproc 5", "nproc=1:5", "nproc=3:5", ""},
		{"the last of a rank", "* hard nproc 1\n* hard nproc 2", "nproc=:2", "nproc=:2", ""},
		{"both types after a soft limit of higher rank", "alice soft nproc 1\n* - nproc 2", "nproc=1:", "nproc=2:2", ""},
		{"user ranges", "1002: - locks 1\n:1001 - locks 2\n0:999 - locks 3", "locks=2:2", "locks=1:1", "locks=3:3"},
		{"group ranges", "@:50 - locks 1\n@40:60 - rtprio 2\n@100:200 - locks 3\n@1000: - nproc 4", "locks=1:1 nproc=4:4", "locks=3:3", ""},
		{"units", "bob hard cpu 2\nbob hard as 3\nbob hard msgqueue 4\nbob hard nice -5", "", "as=:3072 cpu=:120 msgqueue=:4 nice=:25", ""},
		{"no limit", "bob - core unlimited\nbob - nofile -1\nbob - data 99999999999999999999", "", "core=max:max data=max:max nofile=4096:4096", ""},
		{"priority", "alice - priority 3\n@staff - priority 99\nbob hard priority -1\nbob - nonewprivs 1", "priority=19", "priority=-1 nonewprivs", ""},
		{"exempt", "* - nproc 1\n@staff -\nalice - nofile 2", "", "nproc=1:1", ""},
	} {
		s := read(true, files{"/etc/pam.d/cron": "session required pam_limits.so", "/etc/security/limits.conf": test.conf, "/proc/sys/fs/nr_open": "4096\n"})
		got := []string{describe(s.Session(alice)), describe(s.Session(bob)), describe(s.Session(root))}
		if want := []string{test.alice, test.bob, test.root}; !slices.Equal(got, want) || len(s.Notes) > 0 {
			t.Errorf("%s: %q, want %q; %v", test.name, got, want, s.Notes)
		}
	}
}

func TestFilesOfLimits(t *testing.T) {
	for service, want := range map[string]string{
		"session required pam_limits.so":                      "core=0:0 nproc=3:3",
		"session required /lib/pam_limits.so conf=/own":       "nofile=9:9",
		"#session required pam_limits.so":                     "",
		"session include common":                              "core=0:0 nproc=3:3",
		"account substack common":                             "",
		"@include crond\n@include common":                     "core=0:0 nproc=3:3",
		"-session [success=ok default=bad] \\\npam_limits.so": "core=0:0 nproc=3:3",
	} {
		s := read(false, files{
			"/etc/pam.d/crond": service, "/usr/lib/pam.d/common": "session required pam_limits.so", "/own": "* - nofile 9",
			"/etc/security/limits.conf": "* - nproc 1\n@root - core 0", "/etc/security/limits.d/a.conf": "* - nproc 2",
			"/etc/security/limits.d/b.conf": "* - nproc 3", "/etc/security/limits.d/c.conf.old": "* - nproc 4",
		})
		if got := describe(s.Session(root)); got != want || len(s.Notes) > 0 { // only Debian exempts root
			t.Errorf("%q: %q, want %q; %v", service, got, want, s.Notes)
		}
	}
}

func TestUmask(t *testing.T) {
	for _, test := range []struct{ version, options, defs, comment, alice, bob string }{
		{"13.1", "", "", "", "usergroups", ""},
		{"13.1", "nousergroups", "UMASK\t027", "", "umask=027", "umask=027"},
		{"12.9", "", "#UMASK 077\nUMASK 027\nUSERGROUPS_ENAB yes", "", "umask=027", "umask=027"},
		{"12.9", "usergroups umask=0077", "UMASK 027", "", "umask=077 usergroups", "umask=077"},
		{"trixie/sid", "", "UMASK 022\nUSERGROUPS_ENAB yes", "", "umask=022 usergroups", "umask=022"},
		{"13.1", "", "UMASK 022", "Alice,,UMASK=0027,pri=4,ulimit=2", "fsize=1024:1024 priority=4 umask=027", "umask=022"},
	} {
		s := read(true, files{"/etc/pam.d/cron": "session optional pam_umask.so " + test.options, "/etc/debian_version": test.version,
			"/etc/login.defs": test.defs, "/etc/passwd": "alice:x:1001:1001:" + test.comment + ":/:/bin/sh\n"})
		assert.Equal(t, test.alice, describe(s.Session(alice)), "alice's session in %+v", test)
		assert.Equal(t, test.bob, describe(s.Session(bob)), "bob's session in %+v", test)
		assert.False(t, s.Session(root).GroupUmask, "usergroups should not apply to root in %+v", test)
	}
}

func TestExpiry(t *testing.T) {
	const unix = "account required pam_unix.so"
	for _, test := range []struct {
		service, shadow string
		day             int64
		reason          string
	}{
		{unix, "!:100:0::7:::", 0, ""},
		{unix, "*:100:0:99999:7::31:", 31, "the account bob expired on 1970-02-01"},
		{unix, "*:100:0:20:7::200:", 121, "the password of the account bob expired on 1970-05-02"},
		{unix, "*:0:0:99999:7:::", 0, "the password of the account bob must be changed"},
		{unix, "*::0:20:7:::", 0, ""},
		{unix + " no_pass_expiry", "*:0:0:20:7:::", 0, ""},
		{"account required pam_permit.so", "*:100:0:20:7::31:", 0, ""},
		{"", "*:1:0:1:7::31:", 31, "the account bob expired on 1970-02-01"},
	} {
		all := files{"/etc/passwd": "bob:x:1002:100::/:/bin/sh\n", "/etc/shadow": "bobby:*:0:0:0:0:0:0:\nbob:" + test.shadow + "\n"}
		if test.service != "" {
			all["/etc/pam.d/cron"] = test.service
		}
		from, reason := read(true, all).Expiry("bob")
		assert.Equal(t, test.reason, reason, "reason in %+v", test)
		if reason != "" {
			assert.WithinDuration(t, time.Unix(test.day*86400, 0), from, 0, "expiry in %+v", test)
		}
	}
}

func TestPasswordExpiresADayEarlierSincePAM16(t *testing.T) {
	for _, dir := range []string{"/usr/lib64", "/usr/lib/aarch64-linux-gnu"} {
		s := read(true, files{
			"/etc/pam.d/cron": "account required pam_unix.so",
			"/etc/passwd":     "bob:x:1002:100::/:/bin/sh\n",
			"/etc/shadow":     "bob:*:100:0:20:7:::\n",
			dir + "/security/pam_canonicalize_user.so": "",
		})
		from, _ := s.Expiry("bob")
		assert.WithinDuration(t, time.Unix(120*86400, 0), from, 0, "expiry with the modules in %s", dir)
	}
}

func TestNotes(t *testing.T) {
	s := read(true, files{
		"/etc/pam.d/cron": "@include common\nsession required pam_loginuid.so\nsession required pam_env.so\nsession required pam_env.so envfile=/other\n" +
			"session required pam_limits.so\n@include none\nsession [default=1 pam_x.so\nsession required pam_deny.so\naccount required pam_access.so\n",
		"/etc/pam.d/common": "account [success=1 default=ignore] pam_unix.so\naccount requisite pam_deny.so\naccount required pam_permit.so\n" +
			"account required pam_access.so\npassword required pam_pwquality.so\n",
		"/etc/security/pam_env.conf": "# comment\nA DEFAULT=b\nC DEFAULT=d\n",
		"/etc/security/limits.conf":  "alice - chroot /srv\nalice - nofile many\nalice both nofile 1\na:b - nofile 1\nalice nofile 1\nalice - nproc 7\n",
	})
	want := []string{
		"cron:6 none does not exist", "cron:7 expected a type", "common:4 pam_access", "cron:2 pam_loginuid", "pam_env.conf:2 pam_env", "cron:4 envfile",
		`limits.conf:1 "chroot"`, "limits.conf:2 not a number", "limits.conf:3 soft, hard or -", "limits.conf:4 MIN:MAX", "limits.conf:5 expected a domain", "cron:8 pam_deny",
	}
	require.Equal(t, "nproc=7:7", describe(s.Session(alice)), "only the valid limit should apply")
	require.Len(t, s.Notes, len(want), "notes")
	for i, n := range s.Notes {
		if at, says, _ := strings.Cut(want[i], " "); at != fmt.Sprint(path.Base(n.File), ":", n.Line) || !strings.Contains(n.Message, says) {
			t.Errorf("%v, want %s", n, want[i])
		}
	}
}
