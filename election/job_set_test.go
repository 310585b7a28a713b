package election

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestJobSetsMatch(t *testing.T) {
	for name, c := range map[string]struct {
		a, b JobSet
		want bool
	}{
		"different env_files":             {JobSet{"a", "p"}, JobSet{"b", "p"}, true},
		"a variable moved to an env_file": {JobSet{"a", "p"}, JobSet{"a", "q"}, true},
		"different jobs":                  {JobSet{"a", "p"}, JobSet{"b", "q"}, false},
		"an old node with the same jobs":  {JobSet{"a", "p"}, JobSet{ID: "a"}, true},
		"two old nodes":                   {JobSet{ID: "a"}, JobSet{ID: "b"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			assert.Equal(t, c.want, c.a.Matches(c.b))
			assert.Equal(t, c.want, c.b.Matches(c.a), "in the other direction")
		})
	}
}
