package config

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler"
)

// account resolves user and group; switching to them needs root. A missing account only disables the
// job, because accounts on a shared machine can be deleted at any time.
func (b *jobBuilder) account() {
	un, gn := b.all.get("user"), b.all.get("group")
	at, key := un, "user"
	if un == nil {
		at, key = gn, "group"
	}
	if at == nil || at.text == "" || gn != nil && gn.text == "" {
		return
	}
	if un != nil {
		b.job.User = shared(b.decoder, un, func() *scheduler.Identity { return identityOf(un.text) })
	}
	if gn != nil {
		b.job.Group = shared(b.decoder, gn, func() *scheduler.Identity { return identityOf(gn.text) })
	}
	if b.job.Excluded || b.disk.portable {
		return // only the nodes that run the job need its account
	}
	if runtime.GOOS == "windows" {
		b.fail(at.pos, key, key+" cannot be set on Windows", "")
		return
	}
	b.disk.watch(passwdFile)
	b.disk.watch(groupFile)
	var as Account
	if un != nil {
		var err error
		if as, err = b.host.lookupUser(b.job.User); err != nil {
			b.disable(un, "user", "there is no user "+quote(un.text)+" on this machine", err)
			return
		}
		if as.GID == nil && gn == nil {
			// Without an account there is no group, and that of the agent may be root's.
			as.GID = as.UID
			if *as.UID != 0 && b.host.Root() {
				b.warn(un.pos, "user", "no account has the ID "+un.text+": the job runs with the group "+un.text, "set group explicitly")
			}
		}
	}
	if gn != nil {
		gid, err := b.host.lookupGroup(b.job.Group)
		if err != nil {
			b.disable(gn, "group", "there is no group "+quote(gn.text)+" on this machine", err)
			return
		}
		as.GID = &gid
	}
	switch {
	case b.host.Root():
	case gn == nil && b.host.IsSelf(*as.UID):
		as.UID, as.GID, as.Groups = nil, nil, nil // nothing to switch
	case at.src.dialect == crontabDialect:
		b.disable(at, key, "only an agent that runs as root can run a job as "+quote(at.text), nil)
		return
	default:
		b.fail(at.pos, key, key+" needs an agent that runs as root", "")
		return
	}
	if !reflect.DeepEqual(&as, b.lastRunAs) {
		b.lastRunAs = &as
	}
	b.job.RunAs = b.lastRunAs
}

// disable disables a job that cannot run on this machine as it is now. The agent reads
// the configuration again when the account or the file appears.
func (b *jobBuilder) disable(n *node, key, reason string, cause error) {
	if cause != nil && !errors.Is(cause, errNoEntry) {
		reason = "the " + key + " " + quote(n.text) + " cannot be looked up: " + cause.Error()
	}
	warning := Diagnostic{Severity: Warning, Key: key, Message: reason + ": the job is disabled", Ignored: b.job.Enabled}
	if b.job.Enabled {
		b.job.Enabled, b.job.DisabledReason = false, reason
	}
	b.add(n.pos, warning)
}

// AccountsReturned reports whether a missing user or group that disabled a job or a crontab now
// exists. It queries the machine's name services, which is slow if they are remote.
func AccountsReturned(cfg *Config) bool {
	h := newHostCache(System{})
	found := func(_ any, err error) bool { return err == nil }
	exists := func(name string) bool { return found(h.lookupUser(&scheduler.Identity{Name: name})) }
	runnable := func(j *scheduler.Job) bool {
		if j.DisabledReason == "" || slices.Contains(cfg.lackingFile, j) {
			return false
		}
		return (j.User == nil || found(h.lookupUser(j.User))) && (j.Group == nil || found(h.lookupGroup(j.Group)))
	}
	return h.Root() && (slices.ContainsFunc(cfg.AbsentAccounts, exists) || slices.ContainsFunc(cfg.Jobs, runnable))
}

// parseID reads the number of a user or group.
func parseID(text string) (uint32, error) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err
}

// identityOf parses a name or a numeric ID, quoted or not.
func identityOf(text string) *scheduler.Identity {
	if id, err := parseID(text); err == nil {
		return &scheduler.Identity{ID: id, IsID: true}
	}
	return &scheduler.Identity{Name: text}
}

// lookupUser is a cached Host.LookupUser. It accepts a numeric ID without an account, which has neither a
// group nor a login name.
func (h *hostCache) lookupUser(id *scheduler.Identity) (Account, error) {
	as, err := h.users.get(cmp.Or(id.Name, strconv.FormatUint(uint64(id.ID), 10)), h.LookupUser)
	if id.IsID && as.UID == nil {
		return Account{UID: &id.ID}, nil
	}
	return as, err
}

func (h *hostCache) lookupGroup(id *scheduler.Identity) (uint32, error) {
	if id.IsID {
		return id.ID, nil
	}
	return h.groups.get(id.Name, h.LookupGroup)
}

// The binary is static and cannot load the modules by which the C library reaches LDAP or
// SSSD, so accounts that are not in /etc/passwd and /etc/group are looked up with getent.

// getentTimeout limits one lookup, so that an unavailable directory server cannot block the agent.
const getentTimeout = 3 * time.Second

// errNoEntry means that the account or group does not exist, or that getent is missing.
var errNoEntry = errors.New("no such entry")

// outputFields runs a system program and returns its first line, split at sep.
func outputFields(limit time.Duration, sep string, program ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program[0], program[1:]...) //nolint:gosec // getent, id or ps, with one name or number as its argument
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if ctx.Err() != nil {
		return nil, errors.New(program[0] + " timed out after " + limit.String())
	}
	line, _, _ := strings.Cut(string(out), "\n")
	if err != nil || line == "" {
		return nil, errNoEntry
	}
	return strings.Split(line, sep), nil
}

// getent returns the fields of an entry of the database passwd or group.
func getent(database, key string, fields int) ([]string, error) {
	if key == "" || key[0] == '-' || strings.ContainsAny(key, ":\n\x00") {
		return nil, errNoEntry
	}
	entry, err := outputFields(getentTimeout, ":", "getent", database, key)
	if err == nil && len(entry) < fields {
		return nil, errNoEntry
	}
	return entry, err
}

// LookupUser finds an account by name or number. If only its groups cannot be listed, it returns the
// account with the error.
func (System) LookupUser(key string) (Account, error) {
	lookup := user.Lookup
	if identityOf(key).IsID {
		lookup = user.LookupId
	}
	u, err := lookup(key)
	if err != nil {
		e, err := getent("passwd", key, 7)
		if err != nil {
			return Account{}, err
		}
		u = &user.User{Username: e[0], Uid: e[2], Gid: e[3], HomeDir: e[5]}
	}
	uid, uidErr := parseID(u.Uid)
	gid, gidErr := parseID(u.Gid)
	shell, groups, err := shellAndGroups(u)
	as := Account{UID: &uid, GID: &gid, Login: u.Username, Home: u.HomeDir, Shell: shell}
	for _, text := range groups {
		if g, err := parseID(text); err == nil {
			as.Groups = append(as.Groups, g)
		}
	}
	return as, cmp.Or(uidErr, gidErr, err)
}

// shellAndGroups returns the login shell of an account, which package user does not provide, and its groups.
func shellAndGroups(u *user.User) (shell string, groups []string, err error) {
	text, _ := os.ReadFile(passwdFile) // without it, no account is local
	for line := range strings.Lines(string(text)) {
		if e := strings.Split(strings.TrimRight(line, "\n"), ":"); len(e) == 7 && e[0] == u.Username {
			groups, err = u.GroupIds()
			return e[6], groups, err
		}
	}
	if e, err := getent("passwd", u.Username, 7); err == nil {
		shell = e[6]
	}
	groups, err = outputFields(getentTimeout, " ", "id", "-G", u.Username)
	if errors.Is(err, errNoEntry) { // there is no program id
		return shell, []string{u.Gid}, nil
	}
	return shell, groups, err
}

// LookupGroup finds a group by name.
func (System) LookupGroup(name string) (uint32, error) {
	if g, err := user.LookupGroup(name); err == nil {
		return parseID(g.Gid)
	}
	e, err := getent("group", name, 3)
	if err != nil {
		return 0, err
	}
	return parseID(e[2])
}

// The files of local accounts.
const (
	passwdFile = "/etc/passwd"
	groupFile  = "/etc/group"
)
