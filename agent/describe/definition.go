// Package describe converts configuration to the types of package api. The HTTP server and the commands that
// work on files both use it, so that their answers can be compared. Start with [Definition], which converts a
// job, and [Problems], which converts diagnostics.
package describe

import (
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// shownFirings is how many of a job's next firings a plan compares.
const shownFirings = 3

// Definition converts a definition, with its firings after now and without its work. salt is the key of the sums;
// secrets get one only if secrets is true.
func Definition(d config.Definition, now time.Time, salt string, secrets bool) api.Definition {
	j := d.Job
	out := api.Definition{Name: j.Name, Chain: j.Name, Values: definedValues(d.Settings, salt, secrets)}
	for j.Enabled && len(j.After) == 0 && len(out.Next) < shownFirings {
		now = j.Schedule.Next(now, j.Location)
		if now.IsZero() {
			break
		}
		out.Next = append(out.Next, api.At(now))
	}
	return out
}

func definedValues(settings []config.Setting, salt string, secrets bool) []api.DefinedValue {
	values := make([]api.DefinedValue, len(settings))
	for i, s := range settings {
		values[i] = api.DefinedValue{Key: s.Key, Text: s.Text, Secret: s.Secret}
		if secrets || !s.Secret {
			values[i].Sum = s.Sum(salt)
		}
	}
	return values
}
