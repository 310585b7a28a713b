package health

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestAlertOfARenamedEntryStaysOpenWhileItsRecordsAreMissing(t *testing.T) {
	s := subject{Job: &api.Job{Name: "new", Host: "web1"}, Policy: &Policy{FirstName: "old"}, Placement: new(Placement), Results: new(Results)}
	failure := s.keyOf(&condition{Condition: api.Condition{Kind: api.ConditionFailing, Node: "web1"}})

	var list List
	list.AddChecks(s.undecidable()...)
	assert.False(t, list.IsResolved(failure), "the failure should not count as resolved")
}
