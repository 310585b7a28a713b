package command

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

// Every option for a duration reads it as the configuration does.
func TestDurationOptions(t *testing.T) {
	found := 0
	for _, c := range commands(Env{Getenv: os.Getenv}) {
		c.flags.VisitAll(func(f *flag.Flag) {
			if value, _ := flag.UnquoteUsage(f); value != "DURATION" {
				return
			}
			found++
			for text, valid := range map[string]bool{"90s": true, "1h30m": true, "7d": true, "1w2d": true, "+1h": true, "7": false, "soon": false} {
				err := f.Value.Set(text)
				assert.Equal(t, valid, err == nil, "whether %s accepts -%s=%s; error: %v", c.name, f.Name, text, err)
			}
		})
	}
	if found == 0 {
		t.Error("no option takes a duration")
	}
}

func TestDrainDeadline(t *testing.T) {
	env := map[string]string{envAddress: serve(t, map[string]any{
		"/drain":   api.DrainResult{Node: "a"},
		"/cluster": api.Cluster{Enabled: true, Drained: []api.Drain{{Node: "a", Done: true}}},
	})}
	run(t, env, "node", "drain", "-deadline=7d").expect(t, exitOK, []string{"Drained a.", "yacron2 silence -for 2h -node a"}, nil)
	run(t, env, "node", "drain", "-deadline=0").expect(t, exitMisuse, nil, []string{"must be positive"})
}
