package config

import (
	"cmp"
	"errors"
	"os/user"
	"runtime"
	"slices"
	"strconv"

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
		var err error
		if as, err = b.lookupUser(b.job.User); err != nil {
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
		gid, err := b.lookupGroup(b.job.Group)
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

// AccountsReturned reports whether a missing user or group that disabled a job or a crontab now
// exists. It queries the machine's name services, which is slow if they are remote.
func AccountsReturned(cfg *Config) bool {
	l := newLoader(Sources{})
	found := func(_ any, err error) bool { return err == nil }
	exists := func(name string) bool { return found(l.lookupUser(&scheduler.Identity{Name: name})) }
	runnable := func(j *scheduler.Job) bool {
		return j.DisabledReason != "" && (j.User == nil || found(l.lookupUser(j.User))) && (j.Group == nil || found(l.lookupGroup(j.Group)))
	}
	return l.host.Root() && (slices.ContainsFunc(cfg.AbsentAccounts, exists) || slices.ContainsFunc(cfg.Jobs, runnable))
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

// lookupUser finds the IDs, groups and login name of a user. A numeric ID without an account has
// neither a group nor a login name.
func (l *loader) lookupUser(id *scheduler.Identity) (scheduler.RunAs, error) {
	return l.users.get(*id, func(id scheduler.Identity) (as scheduler.RunAs, err error) {
		var u *user.User
		if id.IsID {
			as.UID = &id.ID
			u, _ = l.host.LookupUserID(strconv.FormatUint(uint64(id.ID), 10))
		} else {
			u, err = l.host.LookupUser(id.Name)
		}
		if u == nil || err != nil {
			return as, err
		}
		uid, uidErr := parseID(u.Uid)
		gid, gidErr := parseID(u.Gid)
		groups, err := l.host.GroupIDs(u)
		as = scheduler.RunAs{UID: &uid, GID: &gid, Login: u.Username, Home: u.HomeDir, Shell: l.host.LoginShell(u.Username)}
		for _, s := range groups {
			if g, err := parseID(s); err == nil {
				as.Groups = append(as.Groups, g)
			}
		}
		return as, cmp.Or(uidErr, gidErr, err)
	})
}

func (l *loader) lookupGroup(id *scheduler.Identity) (uint32, error) {
	if id.IsID {
		return id.ID, nil
	}
	g, err := l.groups.get(id.Name, l.host.LookupGroup)
	if err != nil {
		return 0, err
	}
	return parseID(g.Gid)
}
