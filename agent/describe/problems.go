package describe

import (
	"cmp"
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// shownProblems bounds the lists of errors and warnings in an answer.
const shownProblems = 50

// Problems converts the first diagnostics. It returns nil if there are none.
func Problems(diags config.Diagnostics) (list []api.Problem) {
	shown := diags[:min(len(diags), shownProblems)]
	if i := slices.IndexFunc(diags, func(d config.Diagnostic) bool { return d.Ignored }); i >= len(shown) { // status needs one
		shown = slices.Concat(shown[:len(shown)-1], diags[i:i+1])
	}
	for _, d := range shown {
		list = append(list, api.Problem{
			File: d.File, Line: d.Line, Column: d.Column, Job: d.Job, Key: d.Key,
			Message: d.Message, Hint: d.Hint, Source: d.Source, Ignored: d.Ignored,
		})
	}
	return list
}

// ParameterProblems converts problems of parameters: Key is the parameter, and Column the place in its text.
func ParameterProblems(diags config.Diagnostics) (list []api.Problem) {
	for _, p := range Problems(diags) {
		list = append(list, api.Problem{Key: cmp.Or(p.File, p.Key), Column: p.Column, Message: p.Message, Hint: p.Hint})
	}
	return list
}
