package status

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

// listedRepairs is how many jobs get a repair command of their own. More jobs share one command.
const listedRepairs = 3

// printRepairs prints the commands for the first jobs of each list, each command once.
func printRepairs(c *base.Command, s *Overall) {
	var lines []string
	listHosts := ""
	if problems := s.problems(); len(problems) > 0 {
		lines = append(lines, "Ask next: "+problems[0].whyCommand())
	}
	repairable := slices.DeleteFunc(s.problems(), func(n statusItem) bool { return !n.advisesRepair })
	repairsAll := len(repairable) > listedRepairs
	if repairsAll {
		lines = append(lines, "Once the causes are fixed: "+repairAllCommand(c))
	}
	for _, list := range s.lists() {
		limit := len(lines) + render.ListedItems
		open, _ := list.bySilence()
		for _, item := range foldJobs(open) {
			isCovered := repairsAll && item.advisesRepair || slices.Contains(lines, item.repair)
			if len(lines) < limit && !isCovered {
				lines = append(lines, item.repair)
			}
			if item.hosts > 0 && listHosts == "" {
				listHosts = "To list all hosts of a job: " + shell.Join("yacron2", "jobs", "-match", item.Job)
			}
		}
	}
	if listHosts != "" {
		lines = append(lines, listHosts)
	}
	if len(lines) > 0 {
		c.Printf("\n%s\n", strings.Join(lists.Map(lists.Map(lines, c.Addressed), render.Plain), "\n"))
	}
}

// repairAllCommand returns the command that repairs all open problems of the selected jobs.
func repairAllCommand(c *base.Command) string {
	var options []string
	for _, label := range c.Selecting.Labels {
		options = append(options, "-label", label)
	}
	return shell.CommandWith("repair", c.Selection.Patterns, options...)
}

func (n statusItem) whyCommand() string {
	return shell.Command("why", n.Job, render.OptionWords("-node", n.Host)...)
}
