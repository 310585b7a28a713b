package control

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestContinuationDoesNotTakeAHostForATag(t *testing.T) {
	cluster := api.Cluster{Peers: []api.Peer{
		{NodeName: "done", Tags: []string{"web"}, Confined: true},
		{NodeName: "web", Tags: []string{"web"}, Confined: true},
	}}
	assert.Equal(t, "web,", nodeOption(&cluster, []string{"web"}), "a name that is also a tag")
	assert.Equal(t, "done", nodeOption(&cluster, []string{"done"}), "an ordinary name")
}
