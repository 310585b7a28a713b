package health

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/api"
)

func TestSilencesOfAJob(t *testing.T) {
	hostA, hostB := api.Silence{Node: "a"}, api.Silence{Node: "b"}
	for name, tt := range map[string]struct {
		facts    Facts
		failsOn  []string
		silences []api.Silence
		want     []bool // for each problem
	}{
		"pattern":                    {Facts{}, []string{"a"}, []api.Silence{{Match: "j"}}, []bool{true}},
		"pattern of other jobs":      {Facts{}, []string{"a"}, []api.Silence{{Match: "k"}}, []bool{false}},
		"pattern on the host":        {Facts{}, []string{"a"}, []api.Silence{{Match: "j", Node: "a"}}, []bool{true}},
		"pattern on another host":    {Facts{}, []string{"a"}, []api.Silence{{Match: "j", Node: "b"}}, []bool{false}},
		"host of a shared job":       {Facts{}, []string{"a"}, []api.Silence{hostA}, []bool{false}},
		"one of two hosts":           {Facts{PerHost: true}, []string{"a", "b"}, []api.Silence{hostA}, []bool{true, false}},
		"both hosts":                 {Facts{PerHost: true}, []string{"a", "b"}, []api.Silence{hostA, hostB}, []bool{true, true}},
		"one of two pods":            {Facts{PerHost: true, Pods: true}, []string{"a", "b"}, []api.Silence{hostA}, []bool{false}},
		"single agent with new name": {Facts{PerHost: true, Alone: true, Self: "b"}, []string{"a"}, []api.Silence{hostB}, []bool{true}},
	} {
		t.Run(name, func(t *testing.T) {
			verdict := judge(api.Job{}, tt.facts)
			for _, node := range tt.failsOn {
				verdict.conditions = append(verdict.conditions, condition{Condition: api.Condition{Kind: api.ConditionFailing, Node: node}})
			}
			silences := Silences{Active: tt.silences}
			var list List
			list.AddJob(verdict.Checks())
			problems := list.Problems
			silences.Mark(problems)
			if !slices.EqualFunc(problems, tt.want, func(p Problem, want bool) bool { return p.Silenced == want }) {
				t.Errorf("problems %+v, want silenced: %v", problems, tt.want)
			}
			allSilenced := !slices.Contains(tt.want, false)
			if c := silences.HealthOf(verdict).Conditions[0]; c.Silenced != allSilenced {
				t.Errorf("condition %+v", c)
			}
		})
	}
}
