package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// A change that the cluster has not confirmed may take effect, so it is an action. A refused one is not.
func TestUnconfirmedChangesAreActions(t *testing.T) {
	db, log := history.NewMemory(), hclog.NewNullLogger()
	actions := actionLog{log, trail.Actions{Annotator: trail.Annotator{Node: func() string { return "a" }, History: db, Archive: archive.Open(archive.Config{Recent: db}), Logger: log}}}
	cluster, members := &clusterRoutes{actions: actions}, &memberRoutes{actions: actions, ready: func() error { return nil }}
	drains := func(err error) handlerFunc {
		return func(w response, r *http.Request) error {
			return cluster.changeDrains(w, r, "drain", "b", func(context.Context) error { return err })
		}
	}
	for name, tt := range map[string]struct {
		handler handlerFunc
		want    int
	}{
		"drain":         {drains(context.DeadlineExceeded), 1},
		"refused drain": {drains(drain.ErrTooMany), 0},
		"remove": {changeOfMembers(members, "", func(*http.Request, struct{}) (any, api.Action, error) {
			return nil, api.Action{Action: "remove"}, context.DeadlineExceeded
		}), 1},
	} {
		q := api.ActionQuery{Limit: 10}
		before, _ := actions.store.Page(q, nil)
		failure := tt.handler(response{ResponseWriter: httptest.NewRecorder()}, httptest.NewRequest(http.MethodPost, "/", strings.NewReader("")))
		after, err := actions.store.Page(q, nil)
		require.NoError(t, err, "%s: reading the actions", name)
		assert.Error(t, failure, "%s: result of the handler", name)
		assert.Equal(t, tt.want, len(after.Actions)-len(before.Actions), "%s: actions recorded for the error %v", name, failure)
	}
}
