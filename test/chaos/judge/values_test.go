package judge

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// piped adds a round in which two attempts of the source run on node b, and the last step receives the given value.
func (w *world) piped(received string, exit int) *world {
	w.Pipeline = []Run{
		{Job: LoadJob, Node: "b", ID: "first", Firing: at(60), Start: at(60), End: at(61), Exit: 1},
		{Job: LoadJob, Node: "b", ID: "second", Firing: at(60), Start: at(62), End: at(63)},
		{Job: LoadJob, Node: "b", ID: "of a later round", Firing: at(120), Start: at(120), End: at(121)},
		{Job: AnnounceJob, Node: "a", Firing: at(60), Start: at(122), End: at(123), Exit: exit, Received: map[string]string{LoadJob: received}},
	}
	return w
}

func TestPipelineWithoutFindings(t *testing.T) {
	assert.Empty(t, healthy().piped("second", 0).broken(), "the value of the last attempt")
	assert.Empty(t, unfinishedRound(&healthy().piped("second", 1).fault(Wipe, 63.5, 70, "b").Evidence), "a record that was lost with its disk")
}
