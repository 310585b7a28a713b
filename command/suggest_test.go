package command

import (
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"list":                         `did you mean "jobs" or "chain list"?`,
		"log backup":                   `did you mean "logs" or "monitor"?`,
		"unpause backup":               `did you mean "resume"?`,
		"help kill":                    `did you mean "cancel"?`,
		"trigger backup":               `did you mean "run" or "chain run"?`,
		"ps":                           `did you mean "jobs"?`,
		"node list":                    `did you mean "yacron2 members"?`,
		"node remove b":                `did you mean "yacron2 cluster remove"?`,
		"cluster status":               `did you mean "yacron2 status" or "yacron2 members"?`,
		"job start backup":             `did you mean "run"?`,
		"job entirely-else":            `no subcommand "entirely-else"` + "\n",
		"actions backup":               `did you mean "yacron2 actions -job backup"?`,
		"actions backup-*":             `did you mean "yacron2 actions -job 'backup-*'"?`,
		"actions list":                 `unexpected argument "list"` + "\n",
		"runs -since 1h":               "did you mean -from?",
		"audit --since=1h":             "did you mean -from?",
		"job history backup -since 1h": "yacron2 runs -from=TIME",
		"runs -json":                   "did you mean -format=json?",
		"status --json":                "did you mean -format=json?",
		"-json status":                 "yacron2 COMMAND -format=json",
		"runs -csv":                    "did you mean -format=csv?",
		"status -csv":                  "unknown option -csv\n",
		"version -json":                "unknown option -json\n",
	} {
		t.Run(line, func(t *testing.T) {
			run(t, nil, strings.Fields(line)...).expect(t, base.ExitMisuse, nil, []string{want})
		})
	}
}

func TestGuessesLeadToExistingNames(t *testing.T) {
	all := commands(ProcessEnv())
	names := lists.Map(all, func(c *base.Command) string { return c.Name })
	for guess, meant := range commandGuesses {
		if slices.Contains(names, guess) {
			t.Errorf("the guess %q is a command", guess)
		}
		for _, name := range meant {
			if !slices.Contains(names, name) {
				t.Errorf("%q leads to the unknown command %q", guess, name)
			}
		}
	}
	for guess, meant := range base.OptionGuesses {
		for _, option := range meant {
			name, _, _ := strings.Cut(option, "=")
			if !slices.ContainsFunc(all, func(c *base.Command) bool { return c.Flags.Lookup(name) != nil }) {
				t.Errorf("-%s leads to the unknown option -%s", guess, name)
			}
		}
	}
}
