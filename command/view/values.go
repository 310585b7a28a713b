package view

import (
	"cmp"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
)

// This file describes parameters and the values of runs.

// StartValues returns the values of a run, which may be nil.
func StartValues(r *api.Run) api.Values {
	if r == nil || r.Values == nil {
		return api.Values{}
	}
	return *r.Values
}

// ParameterText describes a parameter of a job.
func ParameterText(p api.Parameter) string {
	text := p.Name + render.If(!p.Required, "="+p.Default)
	if rules := ruleText(p); rules != "" {
		text += " (" + rules + ")"
	}
	return text + render.Prefixed(": ", p.Description)
}

// ruleText says where the value of a parameter must come from. It is "" for an ordinary parameter.
func ruleText(p api.Parameter) string {
	return render.Join(", ", render.Prefixed("from ", p.From), render.If(p.Required, "required"))
}

// shownValue is one value of a run, or a parameter that does not have a value yet.
type shownValue struct{ name, text, source string }

const setButNotRecorded = "set, but not recorded"

// valuesOf lists the values that a run was started with, and then those that it has written. r may be nil.
func valuesOf(r *api.Run) (list []shownValue) {
	values := StartValues(r)
	add := func(texts map[string]string, source string) {
		for _, name := range slices.Sorted(maps.Keys(texts)) {
			list = append(list, shownValue{name, cmp.Or(texts[name], `""`), source})
		}
	}
	add(values.Set, "set")
	for _, name := range values.Unknown {
		list = append(list, shownValue{name: name, source: setButNotRecorded})
	}
	add(values.Received, "received")
	add(values.Output, "written")
	return list
}

// stepValuesOf is like valuesOf for a job in a round. It includes defaults, and the values that the job will get.
func stepValuesOf(s *api.Step) (list []shownValue) {
	if len(s.Values) == 0 { // The job has no parameters now, but its run may have had some.
		return valuesOf(s.Run)
	}
	parameters := make(map[string]api.Parameter)
	for _, p := range s.Parameters {
		parameters[p.Name] = p
	}
	recorded := StartValues(s.Run)
	for _, v := range s.Values {
		p := parameters[v.Name]
		shown := shownValue{v.Name, StepValueText(v, p.From), ruleText(p)}
		if v.Origin == api.ValueSet {
			shown.source = "set"
		} else if slices.Contains(recorded.Unknown, v.Name) {
			shown = shownValue{name: v.Name, source: setButNotRecorded}
		}
		list = append(list, shown)
	}
	written := &api.Run{Values: &api.Values{Output: recorded.Output}}
	return append(list, valuesOf(written)...)
}

// StepValueText formats a value, and marks a default. source is the job from which the parameter is read.
func StepValueText(v api.StepValue, source string) string {
	text := cmp.Or(render.If(v.Secret, "***"), v.Value, `""`)
	switch v.Origin {
	case api.ValueDefault:
		return text + " (default)"
	case api.ValueSourceDefault:
		return text + " (default of " + source + ")"
	case api.ValuePending:
		return "(not known yet)"
	case api.ValueUnknown:
		return "(not known)"
	}
	return text
}

// StepValueRows returns a table row for each value in a round.
func StepValueRows(steps []api.Step) (rows [][]string) {
	for _, s := range steps {
		for _, v := range stepValuesOf(&s) {
			rows = append(rows, []string{s.Name, v.name, v.source, v.text})
		}
	}
	return rows
}

// ValueRows returns a row of render.Pairs for each value of a run, with the label in the first.
func ValueRows(label string, r *api.Run) (rows [][2]string) {
	for _, v := range valuesOf(r) {
		rows = append(rows, [2]string{label, v.name + render.Prefixed("=", v.text) + " (" + v.source + ")"})
		label = ""
	}
	return rows
}
