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

func (h *hostCache) userOrLast(key string) (Account, error) {
	as, err := answerOrLast(h, h.last.users, key, h.LookupUser)
	if errors.Is(err, errOnlyLocalGroups) {
		return as, nil // An outage of the directory must not stop the jobs of local accounts.
	}
	return as, err
}

func (h *hostCache) groupOrLast(name string) (uint32, error) {
	return answerOrLast(h, h.last.groups, name, h.LookupGroup)
}

// answerOrLast looks up a key. If the name service does not answer, it returns the result of the previous load.
func answerOrLast[V any](h *hostCache, previous memo[string, V], key string, lookup func(string) (V, error)) (V, error) {
	last, known := previous[key]
	if known && h.unanswered >= maxUnanswered {
		return last.value, last.err
	}
	value, err := lookup(key)
	if !errors.Is(err, ErrNoAnswer) {
		return value, err
	}
	h.unanswered++
	if _, isSystem := h.Host.(System); isSystem && h.unanswered >= maxUnanswered { // A start has no previous results.
		h.Host = System{directoryIsDown: true}
	}
	isNewLocalAccount := last.err != nil && errors.Is(err, errOnlyLocalGroups)
	if !known || isNewLocalAccount {
		return value, err
	}
	return last.value, last.err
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
		sameError := errors.Is(err, ErrNoAnswer) == errors.Is(last.err, ErrNoAnswer) && (err == nil) == (last.err == nil)
		if !sameError || !reflect.DeepEqual(value, last.value) {
			return true
		}
	}
	return false
}

// accountsReturned reports whether a missing user or group that disabled a job or a crontab now exists.
func (h *hostCache) accountsReturned(cfg *Config) bool {
	found := func(_ any, err error) bool { return err == nil }
	exists := func(name string) bool { return found(h.lookupUser(&jobspec.Identity{Name: name})) }
	runnable := func(j *jobspec.Job) bool {
		if j.DisabledReason == "" || slices.Contains(cfg.lackingFile, j) {
			return false
		}
		return (j.User == nil || found(h.lookupUser(j.User))) && (j.Group == nil || found(h.lookupGroup(j.Group)))
	}
	return h.Root() && (slices.ContainsFunc(cfg.AbsentAccounts, exists) || slices.ContainsFunc(cfg.Jobs, runnable))
}
