package config

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Accounts from a directory change without any change to a file, and the directory can be unavailable. A configuration
// therefore keeps the results of its lookups, for the next load and for AccountsChanged.

// maxUnanswered is the number of unanswered lookups after which a load or a check considers the directory to be down.
// Each of these lookups can take seconds.
const maxUnanswered = 3

// lookups holds the results of the lookups of one load.
type lookups struct {
	users  memo[string, Account]
	groups memo[string, uint32]
}

func (h *hostCache) directoryIsDown() bool { return h.unanswered >= maxUnanswered }

// scope returns where the next lookup searches. While the directory is down, names without a previous result are still
// looked up in the local files.
func (h *hostCache) scope() LookupScope {
	if h.directoryIsDown() {
		return LocalFilesOnly
	}
	return AllNameServices
}

// userOrLast looks up an account. If the directory does not answer, it returns the result of the previous load.
func (h *hostCache) userOrLast(key string) (Account, error) {
	last, hasLast := h.last.users[key]
	if hasLast && h.directoryIsDown() {
		return last.value, last.err
	}
	account, err := h.LookupUser(key, h.scope())
	hasExisted := last.value.UID != nil || errors.Is(last.err, errVanished)
	if hasExisted && errors.Is(err, errNoEntry) {
		return account, errVanished
	}
	if !errors.Is(err, ErrNoAnswer) {
		return account, err
	}
	h.unanswered++

	isLocal := errors.Is(err, errOnlyLocalGroups)
	wasFound := hasLast && last.err == nil
	if isLocal && !wasFound {
		return account, nil // An outage of the directory must not stop the jobs of local accounts.
	}
	if hasLast {
		return last.value, last.err
	}
	return account, err
}

// groupOrLast looks up a group. If the directory does not answer, it returns the result of the previous load.
func (h *hostCache) groupOrLast(name string) (uint32, error) {
	last, hasLast := h.last.groups[name]
	if hasLast && h.directoryIsDown() {
		return last.value, last.err
	}
	gid, err := h.LookupGroup(name, h.scope())
	if !errors.Is(err, ErrNoAnswer) {
		return gid, err
	}
	h.unanswered++

	if hasLast {
		return last.value, last.err
	}
	return gid, err
}

// AccountsChanged reports whether a reload would find different accounts or groups than cfg has. On a machine without a
// directory, it looks only for missing accounts, because the files of local accounts are watched.
func AccountsChanged(ctx context.Context, cfg *Config, host Host) bool {
	h := newHostCache(host)
	h.last = cfg.lookups
	switch {
	case len(h.last.users)+len(h.last.groups) == 0:
		return false
	case usesDirectory(host):
		return anyChanged(ctx, h.last.users, h.userOrLast) || anyChanged(ctx, h.last.groups, h.groupOrLast)
	}
	return h.accountsReturned(cfg)
}

// anyChanged repeats the lookups until one has a different result, or until ctx ends.
func anyChanged[V any](ctx context.Context, previous memo[string, V], lookup func(string) (V, error)) bool {
	for key, last := range previous {
		if ctx.Err() != nil {
			return false
		}
		value, err := lookup(key)
		if !isSameOutcome(err, last.err) || !reflect.DeepEqual(value, last.value) {
			return true
		}
	}
	return false
}

// isSameOutcome reports whether two lookups both succeeded, both failed or both got no answer.
func isSameOutcome(a, b error) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return errors.Is(a, ErrNoAnswer) == errors.Is(b, ErrNoAnswer)
}

// accountsReturned reports whether a missing user or group that disabled a job or a crontab now exists.
func (h *hostCache) accountsReturned(cfg *Config) bool {
	if !h.Root() {
		return false
	}
	for _, name := range cfg.AbsentAccounts {
		if h.findsUser(&jobspec.Identity{Name: name}) {
			return true
		}
	}
	for _, j := range cfg.Jobs {
		lackedAccount := j.DisabledReason != "" && !slices.Contains(cfg.lackingFile, j)
		if lackedAccount && h.findsUser(j.User) && h.findsGroup(j.Group) {
			return true
		}
	}
	return false
}

// findsUser reports whether a user can be resolved. A nil user needs no lookup.
func (h *hostCache) findsUser(id *jobspec.Identity) bool {
	if id == nil {
		return true
	}
	_, err := h.lookupUser(id)
	return err == nil
}

// findsGroup reports whether a group can be resolved. A nil group needs no lookup.
func (h *hostCache) findsGroup(id *jobspec.Identity) bool {
	if id == nil {
		return true
	}
	_, err := h.lookupGroup(id)
	return err == nil
}
