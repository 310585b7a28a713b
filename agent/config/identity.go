package config

import (
	"errors"
	"os/user"
	"runtime"
	"strconv"

	"github.com/yacron2/yacron2/scheduler"
)

// account is a user that was looked up once.
type account struct {
	runAs scheduler.RunAs
	err   error
}

type group struct {
	id  uint32
	err error
}

// account resolves user and group, which only root can switch to. An account that is
// missing disables the job and not the whole configuration: on a machine that several
// people use, one may be deleted at any time.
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
		b.job.User = identityOf(un.text)
	}
	if gn != nil {
		b.job.Group = identityOf(gn.text)
	}
	if b.job.Excluded {
		return // only the nodes that run the job need its account
	}
	if runtime.GOOS == "windows" {
		b.fail(at.pos, key, key+" cannot be set on Windows", "")
		return
	}
	b.watch(passwdFile)
	b.watch(groupFile)
	var as scheduler.RunAs
	if un != nil {
		acc := b.lookupUser(b.job.User)
		if acc.err != nil {
			b.disable(un, "user", "there is no user "+quote(un.text)+" on this machine", acc.err)
			return
		}
		as = acc.runAs
		if as.GID == nil && gn == nil {
			// Without an account there is no group, and that of the agent may be root's.
			as.GID = as.UID
			if *as.UID != 0 && b.host.Root() {
				b.warn(un.pos, "user", "no account has the ID "+un.text+": the job runs with the group "+un.text, "set group explicitly")
			}
		}
	}
	if gn != nil {
		g := b.lookupGroup(b.job.Group)
		if g.err != nil {
			b.disable(gn, "group", "there is no group "+quote(gn.text)+" on this machine", g.err)
			return
		}
		as.GID = &g.id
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
	b.job.RunAs = &as
}

// disable disables a job that cannot run on this machine as it is now. The agent reads
// the configuration again when an account appears.
func (b *jobBuilder) disable(n *node, key, reason string, cause error) {
	if cause != nil && !errors.Is(cause, errNoEntry) && !errors.As(cause, new(user.UnknownUserError)) && !errors.As(cause, new(user.UnknownGroupError)) {
		reason = "the " + key + " " + quote(n.text) + " cannot be looked up: " + cause.Error()
	}
	if b.job.Enabled {
		b.job.Enabled, b.job.DisabledReason = false, reason
	}
	b.warn(n.pos, key, reason+": the job is disabled", "")
}

// AccountsReturned reports whether a user or group is back whose absence disabled one of
// the jobs or a crontab. It asks the machine's name services, which takes time if they are
// remote.
func AccountsReturned(cfg *Config) bool {
	l := newLoader(Sources{})
	if !l.host.Root() {
		return false
	}
	for _, name := range cfg.AbsentAccounts {
		if l.lookupUser(&scheduler.Identity{Name: name}).err == nil {
			return true
		}
	}
	for _, j := range cfg.Jobs {
		if j.DisabledReason != "" && (j.User == nil || l.lookupUser(j.User).err == nil) && (j.Group == nil || l.lookupGroup(j.Group).err == nil) {
			return true
		}
	}
	return false
}

// parseID reads the number of a user or group.
func parseID(text string) (uint32, error) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err
}

// identityOf reads a name or a number. A number counts as one, quoted or not.
func identityOf(text string) *scheduler.Identity {
	if id, err := parseID(text); err == nil {
		return &scheduler.Identity{ID: id, IsID: true}
	}
	return &scheduler.Identity{Name: text}
}

// lookupUser finds uid, gid, groups and login name. A number without an entry has
// neither group nor login name.
func (l *loader) lookupUser(id *scheduler.Identity) account {
	key := identityText(id)
	acc, ok := l.users[key]
	if ok {
		return acc
	}
	var u *user.User
	if id.IsID {
		acc.runAs.UID = &id.ID
		u, _ = l.host.LookupUserID(strconv.FormatUint(uint64(id.ID), 10))
	} else {
		u, acc.err = l.host.LookupUser(id.Name)
	}
	if u != nil && acc.err == nil {
		acc.runAs, acc.err = l.runAs(u)
	}
	l.users[key] = acc
	return acc
}

func (l *loader) runAs(u *user.User) (as scheduler.RunAs, err error) {
	uid, err := parseID(u.Uid)
	if err != nil {
		return as, err
	}
	gid, err := parseID(u.Gid)
	if err != nil {
		return as, err
	}
	groups, err := l.host.GroupIDs(u)
	as = scheduler.RunAs{UID: &uid, GID: &gid, Login: u.Username, Home: u.HomeDir, Shell: l.host.LoginShell(u.Username)}
	for _, s := range groups {
		if g, err := parseID(s); err == nil {
			as.Groups = append(as.Groups, g)
		}
	}
	return as, err
}

func (l *loader) lookupGroup(id *scheduler.Identity) group {
	if id.IsID {
		return group{id: id.ID}
	}
	g, ok := l.groups[id.Name]
	if !ok {
		var found *user.Group
		if found, g.err = l.host.LookupGroup(id.Name); g.err == nil {
			g.id, g.err = parseID(found.Gid)
		}
		l.groups[id.Name] = g
	}
	return g
}
