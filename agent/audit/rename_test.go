package audit

import (
	"strings"
	"testing"
)

func TestJoinFormerNames(t *testing.T) {
	for name, c := range map[string]struct{ loads, want string }{ // newest first, as replicaID:event
		"a killed and a graceful deployment":   {"c c:start b b:start a:stop a:fresh", "cccccc"},
		"a snapshot of a different node":       {"b b:fresh a a:fresh", "bbaa"},
		"a former member of a cluster":         {"b b:start a b:stop a:fresh", "bbaba"},
		"a deployment after leaving a cluster": {"c:start b:start a b:fresh", "ccac"},
	} {
		var loads []ConfigLoad
		for word := range strings.FieldsSeq(c.loads) {
			replicaID, event, _ := strings.Cut(word, ":")
			loads = append(loads, ConfigLoad{ReplicaID: replicaID, Event: event})
		}
		JoinFormerNames(loads)
		var got strings.Builder
		for _, l := range loads {
			got.WriteString(l.ReplicaID)
		}
		if got.String() != c.want {
			t.Errorf("%s: the replica IDs are %s, want %s", name, &got, c.want)
		}
	}
}
