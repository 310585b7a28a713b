package httpapi

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
)

// runAction describes a RunRequest and its result.
func runAction(q peer.RunRequest, at time.Time, answer api.Start) api.Action {
	a := api.Action{At: api.At(at), Action: "start", Job: q.Job, Target: answer.Node, RunID: answer.RunID, Firing: answer.Firing}
	var details []string
	switch {
	case q.Cancel:
		a.Action, a.RunID = "cancel", q.RunID
	case q.Dismiss != nil:
		a.Action = "dismiss"
		details = append(details, dismissalText(q.Dismiss))
	case q.Repair != nil:
		a.Action = "repair"
	case q.NewRound:
		details = append(details, "a new round")
	case answer.Together:
		details = append(details, "again, together with "+strings.Join(q.With, ", "))
	case q.Again:
		details = append(details, "again")
	}
	if len(q.Parameters) > 0 { // the run's record has the values
		details = append(details, "with "+strings.Join(slices.Sorted(maps.Keys(q.Parameters)), ", "))
	}
	if answer.State == api.StartWaiting && strings.HasPrefix(answer.Reason, answer.State) {
		details = append(details, answer.Reason)
	} else if answer.Reason != "" {
		details = append(details, answer.State+": "+answer.Reason)
	}
	a.Detail = strings.Join(details, "; ")
	return a
}
