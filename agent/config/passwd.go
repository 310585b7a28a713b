package config

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"strings"
	"time"
)

// The binary is static and cannot load the modules by which the C library reaches LDAP or
// SSSD, so accounts that are not in /etc/passwd and /etc/group are asked for with getent.

// getentTimeout limits one lookup, so that an unavailable directory server cannot block the agent.
const getentTimeout = 3 * time.Second

// errNoEntry means that the account or group does not exist, or that getent is missing.
var errNoEntry = errors.New("no such entry")

// ask runs a system program and returns its first line, split at sep.
func ask(limit time.Duration, sep string, program ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program[0], program[1:]...) //nolint:gosec // getent or id, with one word as its argument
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
	entry, err := ask(getentTimeout, ":", "getent", database, key)
	if err == nil && len(entry) < fields {
		return nil, errNoEntry
	}
	return entry, err
}

// getentUser returns an account by name or number.
func getentUser(key string) (*user.User, error) {
	e, err := getent("passwd", key, 7)
	if err != nil {
		return nil, err
	}
	return &user.User{Username: e[0], Uid: e[2], Gid: e[3], Name: e[4], HomeDir: e[5]}, nil
}

// LookupUser finds a user by name.
func (System) LookupUser(name string) (*user.User, error) {
	u, err := user.Lookup(name)
	if err != nil {
		return getentUser(name)
	}
	return u, nil
}

// LookupUserID finds a user by number.
func (System) LookupUserID(id string) (*user.User, error) {
	u, err := user.LookupId(id)
	if err != nil {
		return getentUser(id)
	}
	return u, nil
}

// LookupGroup finds a group by name.
func (System) LookupGroup(name string) (*user.Group, error) {
	g, err := user.LookupGroup(name)
	if err == nil {
		return g, nil
	}
	e, err := getent("group", name, 3)
	if err != nil {
		return nil, err
	}
	return &user.Group{Name: e[0], Gid: e[2]}, nil
}

// GroupIDs lists the groups of a user.
func (System) GroupIDs(u *user.User) ([]string, error) {
	if _, ok := passwdShell(u.Username); ok {
		return u.GroupIds()
	}
	ids, err := ask(getentTimeout, " ", "id", "-G", u.Username)
	if errors.Is(err, errNoEntry) { // there is no program id
		return []string{u.Gid}, nil
	}
	return ids, err
}

// LoginShell returns the shell of an account, or "".
func (System) LoginShell(login string) string {
	if shell, ok := passwdShell(login); ok {
		return shell
	}
	if e, err := getent("passwd", login, 7); err == nil {
		return e[6]
	}
	return ""
}

// passwdShell returns the shell that /etc/passwd gives an account, and whether it is there:
// the standard library does not provide it.
func passwdShell(login string) (shell string, ok bool) {
	text, err := os.ReadFile(passwdFile)
	if err != nil {
		return "", false
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimRight(line, "\n"), ":")
		if len(fields) == 7 && fields[0] == login {
			return fields[6], true
		}
	}
	return "", false
}

// The files of local accounts.
const (
	passwdFile = "/etc/passwd"
	groupFile  = "/etc/group"
)
