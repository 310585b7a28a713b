package pam

import (
	"strconv"
	"strings"
	"time"
)

// field returns a field of an account's entry in /etc/passwd or /etc/shadow, or "".
func (s *Service) field(file, account string, index int) string {
	entries, read := s.databases[file]
	if !read {
		entries = map[string][]string{}
		text, _ := s.machine.ReadFile(file) // only root can read /etc/shadow
		for line := range strings.Lines(string(text)) {
			if fields := strings.Split(strings.TrimSpace(line), ":"); entries[fields[0]] == nil {
				entries[fields[0]] = fields
			}
		}
		s.databases[file] = entries
	}
	if fields := entries[account]; index < len(fields) {
		return fields[index]
	}
	return ""
}

// passwordGraceDays returns for how many days pam_unix accepts a password that has reached its maximum age: one
// before Linux-PAM 1.6, and none since. No file names the version, but 1.6 also added pam_canonicalize_user.
func (m Machine) passwordGraceDays() int64 {
	for _, dir := range []string{"/usr/lib*", "/usr/lib/*-linux-*", "/lib*", "/lib/*-linux-*"} {
		if m.Exists(dir + "/security/pam_canonicalize_user.so") {
			return 0
		}
	}
	return 1
}

// Expiry returns from when the jobs of a local account may not start, and a sentence that says why. The
// sentence is "" if they always may. As in cron, an expired password counts and a locked one does not.
func (s *Service) Expiry(account string) (from time.Time, reason string) {
	if !s.expiry || s.field("/etc/passwd", account, 1) != "x" { // pam_unix then ignores /etc/shadow
		return from, ""
	}
	days := func(index int) int64 {
		n, err := strconv.ParseInt(s.field("/etc/shadow", account, index), 10, 32)
		if err != nil {
			return -1
		}
		return n
	}
	expire := func(day int64, what string) {
		if at := time.Unix(day*24*60*60, 0).UTC(); reason == "" || at.Before(from) {
			from, reason = at, what+" expired on "+at.Format(time.DateOnly)
		}
	}
	if day := days(7); day >= 0 {
		expire(day, "the account "+account)
	}
	switch changed, maxAge := days(2), days(4); {
	case !s.passwords:
	case changed == 0:
		return time.Unix(0, 0).UTC(), "the password of the account " + account + " must be changed"
	case changed > 0 && maxAge >= 0:
		expire(changed+maxAge+s.graceDays, "the password of the account "+account)
	}
	return from, reason
}
