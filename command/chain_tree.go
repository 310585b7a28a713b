package command

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// maxTreeDepth bounds the indentation, which would make the output of a long chain quadratic.
const maxTreeDepth = 12

// chainRows returns a table row for each job of a round, as a tree. A job that follows several others is
// drawn below the last of them, and names the rest.
func chainRows(steps []api.Step) (rows [][]string) {
	position := map[string]int{"": -1}
	children := make(map[string][]*api.Step)
	for i := range steps {
		s, parent := &steps[i], ""
		for _, name := range s.After {
			if k, listed := position[name]; listed && k > position[parent] {
				parent = name
			}
		}
		position[s.Name], children[parent] = i, append(children[parent], s)
	}
	var draw func(parent, indent string, depth int)
	draw = func(parent, indent string, depth int) {
		for i, s := range children[parent] {
			branch, below := "├─ ", "│  "
			if parent == "" {
				branch, below = "", ""
			} else if i == len(children[parent])-1 {
				branch, below = "└─ ", "   "
			}
			if depth >= maxTreeDepth {
				below = ""
			}
			row := []string{indent + branch + s.Name, s.State, s.Node, instantText(s.StartedAt), "", s.Reason}
			if others := slices.DeleteFunc(slices.Clone(s.After), func(name string) bool { return name == parent }); len(others) > 0 {
				row[0] += " (also after " + strings.Join(others, ", ") + ")"
			}
			if s.Run != nil {
				row[4] = secondsText(s.Run.Duration)
			}
			rows = append(rows, row)
			draw(s.Name, indent+below, depth+1)
		}
	}
	draw("", "", 0)
	return rows
}
