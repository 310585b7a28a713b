package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// part adds a process of the only run with parts. It lasts for a second, unless its exit code is negative.
func (w *world) part(part string, start float64, exit int) *world {
	r := Run{Job: "parts" + part, Node: "a", ID: "run", Firing: at(20), Attempt: 1, Start: at(start)}
	if exit >= 0 {
		r.End, r.Exit = at(start+1), exit
	}
	w.Parts = append(w.Parts, r)
	return w
}

// command adds a condition that holds, and a command that fails at second 22.
func (w *world) command() *world { return w.part(Condition, 20, 0).part(Command, 21, 1) }

func TestRulesAboutParts(t *testing.T) {
	const ignored, noCommand, noCleanup, wrong = "ignored-condition", "missing-command", "missing-cleanup", "wrong-cleanup"
	for name, c := range map[string]struct {
		change func(*world)
		broken []string
	}{
		"all parts":                     {func(w *world) { w.command().part(Cleanup, 22, 0) }, nil},
		"a skip":                        {func(w *world) { w.part(Condition, 20, 1) }, nil},
		"a command after a skip":        {func(w *world) { w.part(Condition, 20, 1).part(Command, 21, 0).part(Cleanup, 22, 0) }, []string{ignored}},
		"a crash during the condition":  {func(w *world) { w.part(Condition, 20, 0).fault(Kill, 20.5, 30, "a") }, nil},
		"a crash of a different node":   {func(w *world) { w.part(Condition, 20, 0).fault(Kill, 20.5, 30, "b") }, []string{noCommand}},
		"no cleanup after a power cut":  {func(w *world) { w.command().fault(PowerOff, 22, 30, "a") }, []string{noCleanup}},
		"no cleanup after a wipe":       {func(w *world) { w.command().fault(Wipe, 22, 30, "a") }, nil},
		"no cleanup before a late wipe": {func(w *world) { w.command().fault(Wipe, 40, 45, "a") }, []string{noCleanup}},
		"half a cleanup":                {func(w *world) { w.command().part(Cleanup, 22, -1).fault(PowerOff, 22.5, 30, "a") }, []string{noCleanup}},
		"an early cleanup":              {func(w *world) { w.command().part(Cleanup, 21.5, 0) }, []string{wrong}},
		"a repeat after a crash":        {func(w *world) { w.command().part(Cleanup, 22, 0).part(Cleanup, 30, 0).fault(Kill, 22.5, 30, "a") }, nil},
		"a repeat after an upgrade":     {func(w *world) { w.command().part(Cleanup, 22, 0).part(Cleanup, 24, 0).fault(Handover, 22.5, 23, "a") }, []string{wrong}},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy()
			w.Setup.Rules = []string{ignored, noCommand, noCleanup, wrong}
			c.change(w)
			assert.Equal(t, c.broken, w.broken(), "broken rules")
		})
	}
}
