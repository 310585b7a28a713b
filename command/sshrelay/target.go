package sshrelay

import (
	"errors"
	"net/url"
	"strings"
	"unicode"
)

// Scheme begins the address of an agent that is reached through ssh.
const Scheme = "ssh://"

// Target is a parsed address of the form ssh://[USER@]HOST[:PORT][/SOCKET].
type Target struct {
	Login  string // the address without the socket
	Socket string // "" unless the address selects one of several agents

	user, host, port string
}

// Parse reads an address that begins with Scheme.
func Parse(address string) (Target, error) {
	u, err := url.Parse(address)
	if err != nil {
		return Target{}, errors.Unwrap(err)
	}
	t := Target{Socket: strings.TrimSuffix(u.Path, "/"), user: u.User.Username(), host: u.Hostname(), port: u.Port()}
	_, hasPassword := u.User.Password()
	switch {
	case hasPassword || u.RawQuery != "" || u.Fragment != "":
		return Target{}, errors.New("only a user, a host, a port and the path of a socket may be given")
	case t.host == "":
		return Target{}, errors.New("the host is missing")
	case !isPlainName(t.host) || !isPlainName(t.user):
		return Target{}, errors.New("the user and the host must not begin with - or contain special characters")
	}
	t.Login = (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String()
	return t, nil
}

// isPlainName reports whether a name can be neither an option of ssh, nor code in the shell of a ProxyCommand.
func isPlainName(name string) bool {
	isSpecial := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._-+@:%", r)
	}
	return !strings.HasPrefix(name, "-") && !strings.ContainsFunc(name, isSpecial)
}

// arguments returns the arguments of ssh. They override the settings of an interactive login: the relay must not get a
// terminal, and has no use for forwarded keys, displays or ports.
func (t Target) arguments(mayPrompt bool) []string {
	args := []string{"-T", "-a", "-x", "-o", "ClearAllForwardings=yes", "-o", "RemoteCommand=none"}
	if !mayPrompt {
		args = append(args, "-o", "BatchMode=yes")
	}
	if t.user != "" {
		args = append(args, "-l", t.user)
	}
	if t.port != "" {
		args = append(args, "-p", t.port)
	}
	return append(args, "--", t.host, "yacron2", Command)
}
