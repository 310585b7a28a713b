package sshrelay

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParse(t *testing.T) {
	for address, want := range map[string]string{
		"ssh://web1/":                  "RemoteCommand=none -- web1 yacron2 ssh-relay",
		"ssh://ann@corp@web1:2222":     "-l ann@corp -p 2222 -- web1 yacron2 ssh-relay",
		"ssh://root@[::1]/run/my.sock": "-l root -- ::1 yacron2 ssh-relay",
	} {
		target, err := Parse(address)
		require.NoError(t, err, address)
		args := strings.Join(target.arguments(true), " ")
		assert.True(t, strings.HasSuffix(args, want), "the arguments for %s are %s", address, args)
	}
	for _, address := range []string{"ssh://", "ssh://-v", "ssh://-v@web1", "ssh://a;b", "ssh://$a@web1", "ssh://ann:secret@web1", "ssh://web1?x", "ssh://web1:x"} {
		_, err := Parse(address)
		assert.Error(t, err, address)
	}
}
