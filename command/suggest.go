package command

import (
	"strings"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// commandGuesses maps names that people know from other programs to the commands that do the same here. A
// single word also applies inside a group, as in "job ls". The guesses lead to suggestions and are not aliases.
var commandGuesses = map[string][]string{
	"backup":         {"snapshot save"},
	"chains":         {"chain list"},
	"chain status":   {"chain show"},
	"check":          {"validate"},
	"cluster add":    {"cluster invite"},
	"cluster create": {"cluster init"},
	"cluster list":   {"members"},
	"cluster ls":     {"members"},
	"cluster show":   {"members"},
	"cluster status": {"status", "members"},
	"daemon":         {"agent"},
	"deploy":         {"apply"},
	"describe":       {"job show"},
	"diff":           {"plan"},
	"disable":        {"pause"},
	"enable":         {"resume"},
	"health":         {"status"},
	"history":        {"job history", "runs"},
	"info":           {"status", "job show"},
	"inspect":        {"job show", "tls inspect"},
	"job status":     {"job show"},
	"kill":           {"cancel"},
	"log":            {"logs", "monitor"},
	"list":           {"jobs", "chain list"},
	"ls":             {"jobs", "chain list"},
	"node add":       {"cluster invite"},
	"node list":      {"members"},
	"node ls":        {"members"},
	"node show":      {"members"},
	"node status":    {"members"},
	"nodes":          {"members"},
	"problems":       {"status"},
	"ps":             {"jobs"},
	"server":         {"agent"},
	"start":          {"agent", "run", "chain run"},
	"stop":           {"cancel"},
	"test":           {"job try", "report test"},
	"trigger":        {"run", "chain run"},
	"unpause":        {"resume"},
}

// commandAdvice has hints for names of commands that people expect, and for which no single command does the same.
var commandAdvice = map[string]string{
	"at":      `to run a job once, add the year to its schedule: "30 14 24 6 * 2040" is 14:30 on 24 June 2040`,
	"convert": crontabAdvice,
	"extend":  "the time limit of a run cannot be changed once the run has started",
	"import":  crontabAdvice,
	"init":    "one machine needs only a file with jobs: yacron2 agent jobs.yaml. For a cluster, use yacron2 cluster init",
	"ping":    "yacron2 status shows whether the agent answers, and yacron2 report test tries the receivers",
}

const crontabAdvice = "crontabs need no conversion: yacron2 validate FILE checks one, and yacron2 agent FILE runs it"

// unknownCommand returns the error for an unknown first word of the command line.
func unknownCommand(all []*base.Command, name string) error {
	if advice := commandAdvice[name]; advice != "" {
		return base.Usagef("unknown command %q", name).WithHint("%s", advice)
	}
	return base.Usagef("unknown command %q%s", name, suggestCommand(all, "", name))
}

// suggestCommand returns a suggestion for an unknown word after a group of commands, or "". The group is "" for the
// first word of the command line.
func suggestCommand(all []*base.Command, group, word string) string {
	prefix := render.If(group != "", group+" ")
	meant := likelyCommands(all, prefix, word)
	var inGroup []string
	for _, name := range meant {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			inGroup = append(inGroup, rest)
		} else if group == "job" && jobAliases[name] != "" {
			inGroup = append(inGroup, name)
		}
	}
	if len(inGroup) > 0 {
		return render.Suggestion(inGroup...)
	}
	return render.Suggestion(lists.Map(meant, func(name string) string { return "yacron2 " + name })...)
}

// likelyCommands returns the full names of the commands that prefix+word may stand for. It tries the known guesses,
// then the same word in other groups, and then misspellings.
func likelyCommands(all []*base.Command, prefix, word string) []string {
	var siblings []string
	byLastWord := map[string][]string{}
	for _, c := range all {
		last := c.Name[strings.LastIndex(c.Name, " ")+1:]
		byLastWord[last] = append(byLastWord[last], c.Name)
		if c.Name == prefix+last || prefix == "job " && jobAliases[c.Name] != "" {
			siblings = append(siblings, last)
		}
	}
	for _, meant := range [][]string{commandGuesses[prefix+word], commandGuesses[word], byLastWord[word]} {
		if len(meant) > 0 {
			return meant
		}
	}
	if near := render.Nearest(word, siblings); near != "" {
		return []string{prefix + near}
	}
	return nil
}

// misplacedOption returns the error for an option in front of the command.
func misplacedOption(option string) error {
	name, _, _ := strings.Cut(strings.TrimLeft(option, "-"), "=")
	example := "COMMAND [options]"
	if guesses := base.OptionGuesses[name]; len(guesses) > 0 {
		example = "COMMAND -" + guesses[0]
	}
	return base.Usagef("unknown option %s before a command", option).
		WithHint("options come after the command: yacron2 %s", example).
		WithHint("yacron2 help all lists the commands")
}
