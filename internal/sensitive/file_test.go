package sensitive

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFile(t *testing.T) {
	data := strings.Repeat("c2FtcGxl", 8)
	header := func(kind string) string { return "-----BEGIN " + kind + "-----" }
	for name, c := range map[string]struct {
		content string
		want    bool
	}{
		"prod.env":      {"A=1", true},
		"conf/.env":     {"", true},
		"CLIENT.P12":    {"\x30\x82", true},
		"id_backup":     {header("OPENSSH PRIVATE KEY") + "\n" + data, true},
		"with-cert.pem": {header("CERTIFICATE") + "\r\n" + data + "\r\n" + header("PRIVATE KEY") + "\r\n" + data, true},
		"signing.asc":   {header("PGP PRIVATE KEY BLOCK") + "\nComment: x\n\n" + data, true},
		"account.json":  {`{"private_key": "` + header("PRIVATE KEY") + `\n` + data + `\n"}`, true},
		"backup.ppk":    {"PuTTY-User-Key-File-3: ssh-ed25519\nPublic-Lines: 2\n" + data, true},
		"keys.txt":      {"# created\nAGE-SECRET-KEY-1" + strings.ToUpper(data), true},

		"ca.pem":      {header("CERTIFICATE") + "\n" + data, false},
		"check.sh":    {"grep -q -e '" + header("PRIVATE KEY") + "' \"$1\"\n", false},
		"env.sh":      {"A=1", false},
		"a.env/x.sql": {"select 1", false},
	} {
		assert.Equal(t, c.want, File(name, []byte(c.content)), name)
	}
}
