package command

import (
	"cmp"
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// Every option for a duration reads it as the configuration does.
func TestDurationOptions(t *testing.T) {
	found := 0
	for _, c := range commands(base.Env{Getenv: os.Getenv}) {
		c.Flags.VisitAll(func(f *flag.Flag) {
			if value, _ := flag.UnquoteUsage(f); value != "DURATION" {
				return
			}
			found++
			for text, valid := range map[string]bool{"90s": true, "1h30m": true, "7d": true, "1w2d": true, "+1h": true, "7": false, "soon": false} {
				err := f.Value.Set(text)
				assert.Equal(t, valid, err == nil, "whether %s accepts -%s=%s; error: %v", c.Name, f.Name, text, err)
			}
		})
	}
	if found == 0 {
		t.Error("no option takes a duration")
	}
}

func TestDrainDeadline(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/drain":   api.DrainResult{Node: "a"},
		"/cluster": api.Cluster{Enabled: true, Drained: []api.Drain{{Node: "a", Done: true}}},
	})}
	run(t, env, "node", "drain", "-deadline=7d").expect(t, base.ExitOK, []string{"Drained a.", "yacron2 silence -for 2h -node a"}, nil)
	run(t, env, "node", "drain", "-deadline=0").expect(t, base.ExitMisuse, nil, []string{"must be positive"})
}

// No command except "agent" silently keeps only the last value of an option.
func TestRepeatedOptionsAddUpOrAreRefused(t *testing.T) {
	// Each option accepts one of these values.
	samples := []string{"true", "1", "1h", "2026-03-01", "127.0.0.1"}
	for _, c := range commands(base.Env{Getenv: os.Getenv, Now: time.Now}) {
		c.Flags.VisitAll(func(f *flag.Flag) {
			if _, addsUp := f.Value.(base.RepeatableValue); addsUp || c.Name == "agent" {
				return
			}
			i := slices.IndexFunc(samples, func(value string) bool { return f.Value.Set(value) == nil })
			require.GreaterOrEqual(t, i, 0, "%s -%s should accept one of the sample values", c.Name, f.Name)
			option := "-" + f.Name + "=" + samples[i]
			run(t, nil, append(strings.Fields(c.Name), option, option)...).
				expect(t, cmp.Or(map[string]int{base.DetailedExitcode: base.ExitFailed}[f.Name], base.ExitMisuse), nil, []string{"-" + f.Name + " may be given only once"})
		})
	}
	run(t, nil, "run", "-node", "a", "j", "--node", "b").expect(t, base.ExitMisuse, nil, []string{"-node may be given only once"})
	run(t, nil, "run", "j", "-set", "A=1", "-set", "A=2").expect(t, base.ExitMisuse, nil, []string{"A may be set only once"})
	run(t, nil, "agent", "-log-level=info", "-log-level=loud").expect(t, base.ExitMisuse, nil, []string{`unknown log level "loud"`})
}
