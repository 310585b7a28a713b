package command

import (
	"context"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/api"
)

// tokenNotice is how long before its expiry status mentions a reusable token.
const tokenNotice = 7 * 24 * time.Hour

// expiringTokens returns a note for each reusable token that expires soon. Such a token is usually part of a machine
// image or a provisioning script, which stops working when the token expires.
func expiringTokens(ctx context.Context, client *api.Client, cluster *api.Cluster, now time.Time) (notes []string) {
	if len(cluster.Roster) == 0 || cluster.Confined {
		return nil
	}
	invitations, _ := client.Invitations(ctx) // Only an admin may list them, and status must work for everyone.
	for _, i := range invitations {
		if left := i.Expires.Sub(now); i.Reusable && left > 0 && left <= tokenNotice {
			notes = append(notes, fmt.Sprintf("the reusable token for %s expires in %s; to replace it: yacron2 cluster invite %s -ttl 30d %s",
				i.Name, leftText(left), invitationOptions(i), shellJoin(i.Name)))
		}
	}
	return notes
}
