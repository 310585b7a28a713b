// Package ownertoken reads the owner token, which lets root and the agent's own account use a protected API on
// a Unix socket. Checking the caller's account is not enough, because a proxy may run as root. [File] returns
// the token's path, and [Read] returns the token.
package ownertoken

import (
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
)

// Prefix begins each owner token.
const Prefix = "owner_"

// File returns the path of the token for a socket. Only root and the agent's account can read that file.
func File(socket string) string { return socket + ".token" }

// Read returns the owner token for a socket, or "" if this account cannot read one. It never returns the text
// of another kind of file, which the owner of the socket could have linked there, and root follows no such link
// to the token of another agent.
func Read(socket string) string {
	data, err := readfile.RegularWith(safefile.Open, File(socket), readfile.MaxCredential)
	secret := strings.TrimSpace(string(data))
	if err != nil || !strings.HasPrefix(secret, Prefix) {
		return ""
	}
	return secret
}
