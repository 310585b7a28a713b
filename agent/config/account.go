package config

import (
	"cmp"
	"errors"
	"reflect"
	"runtime"
	"strconv"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// account resolves user and group; switching to them needs root. A missing account only disables the
// job, because accounts on a shared machine can be deleted at any time.
func (b *jobBuilder) account() {
	un, gn := b.all.Get("user"), b.all.Get("group")
	at, key := un, "user"
	if un == nil {
		at, key = gn, "group"
	}
	if at == nil || at.Text == "" || gn != nil && gn.Text == "" {
		return
	}
	if un != nil {
		b.job.User = shared(b.decoder, un, func() *jobspec.Identity { return identityOf(un.Text) })
	}
	if gn != nil {
		b.job.Group = shared(b.decoder, gn, func() *jobspec.Identity { return identityOf(gn.Text) })
	}
	if b.job.Excluded || b.disk.portable || b.job.InContainer() {
		return // only the machine or the container that runs the job needs its account
	}
	if runtime.GOOS == "windows" {
		b.Fail(at.Pos, key, key+" cannot be set on Windows", "")
		return
	}
	b.disk.watch(passwdFile)
	b.disk.watch(groupFile)
	var as Account
	if un != nil {
		var err error
		if as, err = b.host.lookupUser(b.job.User); err != nil {
			b.disable(un, "user", "there is no user "+diag.Quote(un.Text)+" on this machine", err)
			return
		}
		if as.GID == nil && gn == nil {
			// Without an account there is no group, and that of the agent may be root's.
			as.GID = as.UID
			if *as.UID != 0 && b.host.Root() {
				b.Warn(un.Pos, "user", "no account has the ID "+un.Text+": the job runs with the group "+un.Text, "set group explicitly")
			}
		}
	}
	if gn != nil {
		gid, err := b.host.lookupGroup(b.job.Group)
		if err != nil {
			b.disable(gn, "group", "there is no group "+diag.Quote(gn.Text)+" on this machine", err)
			return
		}
		as.GID = &gid
	}
	switch {
	case b.host.Root():
	case gn == nil && b.host.IsSelf(*as.UID):
		as.UID, as.GID, as.Groups = nil, nil, nil // nothing to switch
	case at.Src.Dialect == tree.Crontab:
		b.disable(at, key, "only an agent that runs as root can run a job as "+diag.Quote(at.Text), nil)
		return
	default:
		b.Fail(at.Pos, key, key+" needs an agent that runs as root",
			"run this command as root; validate -bundle checks a directory of jobs for a different machine")
		return
	}
	if !reflect.DeepEqual(&as, b.lastRunAs) {
		b.lastRunAs = &as
	}
	b.job.RunAs = b.lastRunAs
}

// disable disables a job that cannot run on this machine as it is now. The agent reads
// the configuration again when the account or the file appears.
func (b *jobBuilder) disable(n *tree.Node, key, reason string, cause error) {
	if cause != nil && !errors.Is(cause, errNoEntry) {
		reason = "the " + key + " " + diag.Quote(n.Text) + " cannot be looked up: " + cause.Error()
	}
	warning := Diagnostic{Severity: Warning, Key: key, Message: reason + ": the job is disabled", Ignored: b.job.Enabled}
	if b.job.Enabled {
		b.job.Enabled, b.job.DisabledReason = false, reason
	}
	b.Add(n.Pos, warning)
}

// parseID reads the number of a user or group.
func parseID(text string) (uint32, error) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err
}

// identityOf parses a name or a numeric ID, quoted or not.
func identityOf(text string) *jobspec.Identity {
	if id, err := parseID(text); err == nil {
		return &jobspec.Identity{ID: id, IsID: true}
	}
	return &jobspec.Identity{Name: text}
}

// lookupUser is a cached Host.LookupUser. It accepts a numeric ID without an account, which has neither a
// group nor a login name. If the account may only be hidden by an outage, lookupUser returns the error instead, because
// the job would run with the wrong groups.
func (h *hostCache) lookupUser(id *jobspec.Identity) (Account, error) {
	as, err := h.users.get(cmp.Or(id.Name, strconv.FormatUint(uint64(id.ID), 10)), h.userOrLast)
	mayExist := errors.Is(err, ErrNoAnswer) || errors.Is(err, errVanished)
	groupsMatter := h.Root() // other agents cannot switch accounts
	if id.IsID && as.UID == nil && !(mayExist && groupsMatter) {
		return Account{UID: &id.ID}, nil
	}
	return as, err
}

func (h *hostCache) lookupGroup(id *jobspec.Identity) (uint32, error) {
	if id.IsID {
		return id.ID, nil
	}
	return h.groups.get(id.Name, h.groupOrLast)
}
