package pam

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/scheduler/run"
)

// units converts the items of limits.conf that are resource limits to the kernel's units.
var units = map[string]uint64{
	"as": 1024, "core": 1024, "data": 1024, "fsize": 1024, "memlock": 1024, "rss": 1024, "stack": 1024, "cpu": 60,
	"locks": 1, "msgqueue": 1, "nice": 1, "nofile": 1, "nproc": 1, "rtprio": 1, "rttime": 1, "sigpending": 1,
}

// rank orders domains: a line does not override one of a higher rank.
type rank int

const (
	forAll rank = iota + 1
	forGroup
	forUser
)

// rule is a line of limits.conf.
type rule struct {
	rank       rank
	matches    func(Account) bool
	soft, hard bool
	item       string // "" exempts the domain from all rules
	value      uint64 // of a resource limit
	number     int64  // of priority and nonewprivs
}

// limits returns the step of pam_limits.
func (s *Service) limits(m module) func(Account, *run.Session) {
	files := []string{m.option("conf")}
	if files[0] == "" {
		files = append([]string{"/etc/security/limits.conf"}, s.machine.Glob("/etc/security/limits.d/*.conf")...)
	}
	if slices.Contains(m.args, "set_all") {
		s.note(m.place, "the agent does not apply set_all of pam_limits: jobs inherit the agent's value for any limit that is not configured")
	}
	var rules []rule
	for _, file := range files {
		for at, words := range s.lines(file) {
			if r, problem := s.rule(words); problem != "" {
				s.note(at, "this line does not apply to the jobs of crontabs: "+problem)
			} else {
				rules = append(rules, r)
			}
		}
	}
	return func(a Account, session *run.Session) {
		matching := slices.DeleteFunc(slices.Clone(rules), func(r rule) bool {
			return !r.matches(a) || s.machine.Debian && a.UID == 0 && r.rank != forUser && r.item != ""
		})
		if !slices.ContainsFunc(matching, func(r rule) bool { return r.item == "" }) {
			apply(matching, session)
		}
	}
}

// apply sets what the rules say. For the priority and nonewprivs the last line counts, whatever its rank.
func apply(rules []rule, session *run.Session) {
	soft, hard := map[string]rank{}, map[string]rank{}
	for _, r := range rules {
		switch {
		case r.item == "priority":
			session.Priority = new(niceLevel(r.number))
		case r.item == "nonewprivs":
			session.NoNewPrivs = r.number == 1
		case r.soft && r.rank < soft[r.item]: // pam_limits then skips the hard limit of this line too
		default:
			limit := session.Rlimits[r.item]
			if r.soft {
				limit.Soft, soft[r.item] = &r.value, r.rank
			}
			if r.hard && r.rank >= hard[r.item] {
				limit.Hard, hard[r.item] = &r.value, r.rank
			}
			setRlimit(session, r.item, limit)
		}
	}
}

func setRlimit(session *run.Session, item string, limit run.Rlimit) {
	if session.Rlimits == nil {
		session.Rlimits = map[string]run.Rlimit{}
	}
	session.Rlimits[item] = limit
}

// rule parses the words of a line, or says what is wrong with them.
func (s *Service) rule(words []string) (r rule, problem string) {
	if r.rank, r.matches = s.domain(words[0]); r.matches == nil {
		return r, "a range of IDs is MIN:MAX, MIN: or :ID"
	}
	if len(words) == 2 && words[1][0] == '-' && r.rank != forAll {
		return r, ""
	}
	if len(words) < 4 {
		return r, "expected a domain, a type, an item and a value"
	}
	kind, text := strings.ToLower(words[1]), strings.ToLower(words[3])
	r.item, r.soft, r.hard = strings.ToLower(words[2]), kind == "soft" || kind == "-", kind == "hard" || kind == "-"
	number, isNumber := leadingNumber(text, 10)
	switch unit := units[r.item]; {
	case unit == 0 && r.item != "priority" && r.item != "nonewprivs":
		return r, "the agent does not support the item " + strconv.Quote(r.item)
	case !r.soft && !r.hard && r.item != "nonewprivs":
		return r, "the type must be soft, hard or -"
	case unit != 0 && r.item != "nice" && slices.Contains([]string{"-", "-1", "unlimited", "infinity"}, text):
		r.value = s.unlimited(r.item)
	case !isNumber:
		return r, "the value is not a number"
	case r.item == "nice":
		r.value = scaled(int64(20-niceLevel(number)), 1)
	case unit != 0:
		r.value = scaled(number, unit)
	default:
		r.number = number
	}
	return r, ""
}

// domain returns the rank of a domain and its test, which is nil if the domain is invalid.
func (s *Service) domain(text string) (rank, func(Account) bool) {
	name, group := strings.CutPrefix(text, "@")
	member := func(a Account, gid uint32) bool { return a.GID == gid || slices.Contains(a.Groups, gid) }
	from, to, ranged := strings.Cut(name, ":")
	switch {
	case text == "*":
		return forAll, func(Account) bool { return true }
	case !ranged && group:
		return forGroup, func(a Account) bool { gid, ok := s.machine.GroupID(name); return ok && member(a, gid) }
	case !ranged:
		return forUser, func(a Account) bool { return a.Name == name }
	}
	low, lowErr := strconv.ParseUint(cmp.Or(from, to), 10, 32)
	high, highErr := strconv.ParseUint(cmp.Or(to, "4294967295"), 10, 32)
	within := func(id uint32) bool { return low <= uint64(id) && uint64(id) <= high }
	switch {
	case lowErr != nil || highErr != nil:
		return 0, nil
	case !group:
		return forUser, func(a Account) bool { return within(a.UID) }
	case from == "":
		return forGroup, func(a Account) bool { return member(a, uint32(low)) } //nolint:gosec // parsed with 32 bits
	}
	return forGroup, func(a Account) bool { return within(a.GID) } // a range tests only the primary group
}

// unlimited returns the highest value of an item. The kernel has a maximum for open files.
func (s *Service) unlimited(item string) uint64 {
	if item == "nofile" {
		text, _ := s.machine.ReadFile("/proc/sys/fs/nr_open") // Linux only
		if n, ok := leadingNumber(string(text), 10); ok {
			return scaled(n, 1)
		}
	}
	return run.Unlimited
}

// scaled multiplies n by a unit. The result is unlimited if n is negative or too large.
func scaled(n int64, unit uint64) uint64 {
	if n < 0 || uint64(n) >= math.MaxInt64/unit {
		return run.Unlimited
	}
	return uint64(n) * unit
}

func niceLevel(n int64) int { return int(max(-20, min(n, 19))) }
