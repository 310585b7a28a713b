package base

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func commandWithAddress(t *testing.T, address string) *Command {
	env := Env{Getenv: func(string) string { return "" }, AgentCommands: []string{"run", "jobs", "reload", "members", "apply", "chain retry"}}
	c := New(env, "why", ReadsAgent, ArgNone, func(*Command) Action { return nil })
	require.NoError(t, c.Parse([]string{"-address", address}))
	c.adviseAddress()
	return c
}

func TestAddressed(t *testing.T) {
	c := commandWithAddress(t, "ssh://web1")
	for _, marked := range []string{ // @ marks where the option belongs.
		"yacron2 run@ invoices",
		"Once the cause is fixed: yacron2 run@ -- -odd",
		"yacron2 chain retry@ load -at 2026-03-01T12:00:00Z continues it",
		"the job's run failed: yacron2 jobs@ shows the job's state, and yacron2 members@.",
		"Run `yacron2 reload@` to see the errors.",
		"yacron2 run@ 'after yacron2 reload'",
		`no job "a yacron2 run"`,
		"yacron2 validate checks it, and yacron2 chain lists the subcommands",
		"yacron2 run -help lists the options",
		"yacron2 run j -node d -address ssh://web1",
		"/usr/bin/yacron2 run j",
		"Once the cause is fixed, on web2.example.org: yacron2 reload",
		"then on each remaining node: yacron2 reload",
		"After a fix, on web2, run `yacron2 run j`.",
		"on a voter, run: yacron2 members",
		"Run `yacron2 members` there to see why.",
		"run yacron2 apply -history on another node",
	} {
		assert.Equal(t, strings.ReplaceAll(marked, "@", " -address ssh://web1"), c.Addressed(strings.ReplaceAll(marked, "@", "")))
	}
}

func TestAdvisedAddressHasNoPassword(t *testing.T) {
	for address, want := range map[string]string{
		"https://ann:p@ss@cron:8443": "https://ann@cron:8443",
		"ann:secret@cron:8080":       "ann@cron:8080",
		"ssh://root@web1:22":         "ssh://root@web1:22",
		"unix:///a b/c:d@e":          "'unix:///a b/c:d@e'",
	} {
		assert.Equal(t, "yacron2 jobs -address "+want, commandWithAddress(t, address).Addressed("yacron2 jobs"))
	}
}
