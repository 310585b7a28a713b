package run

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIsSystemdService(t *testing.T) {
	type env = map[string]string
	const pid = 70
	for name, c := range map[string]struct {
		env    env
		parent int
		want   bool
	}{
		"service":                       {env{"INVOCATION_ID": "a", "SYSTEMD_EXEC_PID": "70"}, 1, true},
		"descendant of a service":       {env{"INVOCATION_ID": "a", "SYSTEMD_EXEC_PID": "60"}, 1, false},
		"service of an old systemd":     {env{"INVOCATION_ID": "a"}, 1, true},
		"user service of an old one":    {env{"INVOCATION_ID": "a", "MANAGERPID": "50"}, 50, true},
		"descendant under an old one":   {env{"INVOCATION_ID": "a", "MANAGERPID": "50"}, 60, false},
		"child of the container's init": {nil, 1, false},
	} {
		assert.Equal(t, c.want, isSystemdService(c.env, pid, c.parent), name)
	}
}
