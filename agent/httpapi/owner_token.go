package httpapi

import (
	"crypto/rand"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
)

// An owner token lets root and the agent's account use a closed API on a unix socket. The account alone is not enough,
// because a proxy may run as root. The token is in a file beside the socket, which only those accounts can read.
const (
	ownerTokenPrefix = "owner_"
	ownerTokenSuffix = ".token" // of the file's name
)

// OwnerToken returns the owner token for a socket, or "" if this account cannot read one. It never returns the text
// of another kind of file, which the owner of the socket could have linked there, and root follows no such link
// to the token of another agent.
func OwnerToken(socket string) string {
	data, err := readfile.RegularWith(safefile.Open, socket+ownerTokenSuffix, readfile.MaxCredential)
	secret := strings.TrimSpace(string(data))
	if err != nil || !strings.HasPrefix(secret, ownerTokenPrefix) {
		return ""
	}
	return secret
}

// provideOwnerToken returns the owner token for a socket, and writes it if necessary. An existing one stays valid,
// so that commands can reconnect after a restart.
func provideOwnerToken(socket string) (string, error) {
	file := socket + ownerTokenSuffix
	secret := OwnerToken(socket)
	if secret != "" && safefile.IsPrivate(file) {
		return secret, nil
	}
	if err := makeSocketDir(socket); err != nil {
		return "", err
	}
	secret = ownerTokenPrefix + rand.Text()
	return secret, pki.WriteFile(file, []byte(secret+"\n"), 0o600)
}

// ownerTokens returns the owner tokens for the unix sockets among some addresses, and logs failures.
func (s *Server) ownerTokens(addresses []config.Listener) (tokens []token) {
	for _, address := range addresses {
		if address.Scheme != "unix" {
			continue
		}
		secret, err := provideOwnerToken(address.Address)
		if err != nil {
			s.log.Warn("cannot write the token for local commands, so they need one of web.tokens", "address", address, "error", err)
			continue
		}
		tokens = append(tokens, newToken("", secret, scopeAdmin))
	}
	return tokens
}
