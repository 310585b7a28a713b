package status

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/shell"
)

// noteTokens adds a note for each reusable token that expires soon. Such a token is usually part of a machine image or a
// provisioning script, which stops working when the token expires. It returns the problems that the notes do not cover.
func (s *Overall) noteTokens(ctx context.Context, client *api.Client, problems []api.OpenProblem, now time.Time) []api.OpenProblem {
	if len(s.Cluster.Roster) == 0 || s.Cluster.Confined {
		return problems
	}
	invitations, _ := client.Invitations(ctx) // Only an admin may list them, and status must work for everyone.
	for _, i := range invitations {
		if left := i.Expires.Sub(now); i.Reusable && left > 0 && left <= health.TokenWarningPeriod {
			s.Notes = append(s.Notes, fmt.Sprintf("the reusable token for %s expires in %s; to replace it: yacron2 cluster invite %s -ttl 30d %s",
				i.Name, view.LeftText(left), view.InvitationOptions(i), shell.Join(i.Name)))
			key := health.ExpiringToken(i.Name, i.Expires.Time, now).Key
			problems = slices.DeleteFunc(problems, func(p api.OpenProblem) bool { return p.Key == key })
		}
	}
	return problems
}
