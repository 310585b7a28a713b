package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strings"
	"time"
)

// The binary is static and cannot load the modules by which the C library reaches LDAP or
// SSSD, so accounts that are not in /etc/passwd and /etc/group are looked up with getent.

// getentTimeout limits one lookup, so that an unavailable directory server cannot block the agent.
const getentTimeout = 3 * time.Second

// errNoEntry means that the account or group does not exist, or that getent is missing.
var errNoEntry = errors.New("no such entry")

// errVanished is errNoEntry for an account that an earlier load has found. During an outage, some directory services
// answer as if the account had been deleted.
var errVanished = fmt.Errorf("%w any more", errNoEntry)

// ErrNoAnswer means that a lookup has timed out or failed, so that it is unknown whether the account or group exists.
var ErrNoAnswer = errors.New("the name service does not answer")

// errOnlyLocalGroups accompanies a local account that is usable, but may lack groups from the directory.
var errOnlyLocalGroups = fmt.Errorf("%w: only the local groups are known", ErrNoAnswer)

// getentNotFound is the exit code of getent for an unknown key.
const getentNotFound = 2

// outputFields runs a system program and returns its first line, split at sep.
func outputFields(limit time.Duration, sep string, program ...string) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program[0], program[1:]...) //nolint:gosec // getent, id or ps, with one name or number as its argument
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	line, _, _ := strings.Cut(string(out), "\n")
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %s timed out after %v", ErrNoAnswer, program[0], limit)
	case errors.Is(err, exec.ErrNotFound), cmd.ProcessState.ExitCode() == getentNotFound:
		return nil, errNoEntry
	case err != nil:
		return nil, fmt.Errorf("%w: %s: %w", ErrNoAnswer, program[0], err)
	case line == "":
		return nil, errNoEntry
	}
	return strings.Split(line, sep), nil
}

// getent returns the fields of an entry of the database passwd or group.
func getent(scope LookupScope, database, key string, fields int) ([]string, error) {
	if scope == LocalFilesOnly {
		return nil, ErrNoAnswer
	}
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
func (System) LookupUser(key string, scope LookupScope) (Account, error) {
	lookup := user.Lookup
	if identityOf(key).IsID {
		lookup = user.LookupId
	}
	u, err := lookup(key)
	shell := ""
	if err != nil {
		e, err := getent(scope, "passwd", key, 7)
		if err != nil {
			return Account{}, err
		}
		u = &user.User{Username: e[0], Uid: e[2], Gid: e[3], HomeDir: e[5]}
		shell = e[6]
	}
	uid, uidErr := parseID(u.Uid)
	gid, gidErr := parseID(u.Gid)
	listGroups := groupsFromID
	if local, ok := localShell(u.Username); ok {
		shell = local
		listGroups = func(u *user.User) ([]string, error) { return groupsOfLocalAccount(u, scope) }
	} else if err == nil { // On macOS and with cgo, package user also finds accounts that are not in /etc/passwd.
		shell = directoryShell(u.Username, scope)
	}
	groups, err := listGroups(u)
	as := Account{UID: &uid, GID: &gid, Login: u.Username, Home: u.HomeDir, Shell: shell}
	for _, text := range groups {
		if g, err := parseID(text); err == nil {
			as.Groups = append(as.Groups, g)
		}
	}
	if len(as.Groups) > 1 {
		slices.Sort(as.Groups[1:]) // The primary group is first. A directory may list the others in any order.
	}
	return as, cmp.Or(uidErr, gidErr, err)
}

// localShell returns the login shell of an account in /etc/passwd, which package user does not provide.
func localShell(name string) (shell string, found bool) {
	text, _ := os.ReadFile(passwdFile) // without it, no account is local
	for line := range strings.Lines(string(text)) {
		if e := strings.Split(strings.TrimRight(line, "\n"), ":"); len(e) == 7 && e[0] == name {
			return e[6], true
		}
	}
	return "", false
}

// directoryShell returns the login shell of any other account, or "" if the shell is unknown.
func directoryShell(name string, scope LookupScope) string {
	e, err := getent(scope, "passwd", name, 7)
	if err != nil {
		return ""
	}
	return e[6]
}

// groupsFromID returns the groups of an account according to all name services.
func groupsFromID(u *user.User) ([]string, error) {
	groups, err := outputFields(getentTimeout, " ", "id", "-G", u.Username)
	if errors.Is(err, errNoEntry) { // there is no program id
		return u.GroupIds()
	}
	return groups, err
}

// groupsOfLocalAccount starts a program only on a machine with a directory.
func groupsOfLocalAccount(u *user.User, scope LookupScope) ([]string, error) {
	local, err := u.GroupIds()
	if err != nil || !usesDirectory(System{}) {
		return local, err
	}
	if scope == LocalFilesOnly {
		return local, errOnlyLocalGroups
	}
	all, err := groupsFromID(u)
	if err != nil {
		return local, errOnlyLocalGroups
	}
	return all, nil
}

// usesDirectory reports whether accounts or groups can come from a service such as LDAP.
func usesDirectory(host Host) bool {
	text, _ := host.ReadFile("/etc/nsswitch.conf") // without it, only files are used
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		database, services, _ := strings.Cut(line, ":")
		switch strings.TrimSpace(database) {
		case "passwd", "group", "initgroups":
			for service := range strings.FieldsSeq(services) {
				if isDirectory(host, service) {
					return true
				}
			}
		}
	}
	return false
}

// isDirectory reports whether a word of nsswitch.conf names a directory service that is in use. Distributions list sss
// and compat by default.
func isDirectory(host Host, service string) bool {
	switch service {
	case "files", "systemd":
		return false
	case "sss":
		return len(host.Glob("/var/lib/sss/pipes/nss")) > 0
	case "compat":
		return includesNIS(host, passwdFile) || includesNIS(host, groupFile)
	}
	return !strings.Contains(service, "=") // an action, such as [NOTFOUND=return]
}

func includesNIS(host Host, file string) bool {
	text, _ := host.ReadFile(file) // a missing file includes nothing
	return strings.Contains("\n"+string(text), "\n+")
}

// LookupGroup finds a group by name.
func (System) LookupGroup(name string, scope LookupScope) (uint32, error) {
	if g, err := user.LookupGroup(name); err == nil {
		return parseID(g.Gid)
	}
	e, err := getent(scope, "group", name, 3)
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
