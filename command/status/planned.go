package status

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// addPeriods adds the planned periods that begin within a week to the status.
func (s *Overall) addPeriods(periods []api.PlannedPeriod, now time.Time) {
	const week = 7 * 24 * time.Hour
	s.Planned = slices.DeleteFunc(periods, func(p api.PlannedPeriod) bool { return p.Begun || p.From.Sub(now) > week })
}

// printPeriods prints the table of "status".
func printPeriods(e base.Env, periods []api.PlannedPeriod) {
	rows := lists.Map(periods[:min(len(periods), render.ListedItems)], func(p api.PlannedPeriod) []string {
		return []string{view.PeriodSubject(&p), render.Instant(p.From), render.Instant(p.Until), p.By, p.Note}
	})
	if left := len(periods) - len(rows); left > 0 {
		rows = append(rows, []string{render.Count(left, "more period"), "", "", "", "-format=json lists all of them"})
	}
	e.PrintSection([]string{"PLANNED", "FROM", "UNTIL", "BY", "NOTE"}, rows)
}

func silenceRow(s api.Silence) []string {
	return []string{view.SilenceSubject(s), render.Instant(s.Until), s.By, s.Note}
}
