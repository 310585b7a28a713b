package httpapi

import (
	"crypto/rand"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/ownertoken"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/safefile"
)

// provideOwnerToken returns the owner token for a socket, and writes it if necessary. An existing one stays valid,
// so that commands can reconnect after a restart.
func provideOwnerToken(socket string) (string, error) {
	file := ownertoken.File(socket)
	secret := ownertoken.Read(socket)
	if secret != "" && safefile.IsPrivate(file) {
		return secret, nil
	}
	if err := makeSocketDir(socket); err != nil {
		return "", err
	}
	secret = ownertoken.Prefix + rand.Text()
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
