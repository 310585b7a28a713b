//go:build unix

package run

import (
	"slices"
	"testing"
)

func TestGroupsFitTheLimitOfMacOS(t *testing.T) {
	c := Credential{GID: 3, Groups: []uint32{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18}}
	for goos, want := range map[string][]uint32{
		"darwin": {3, 1, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16},
		"linux":  c.Groups,
	} {
		if got := c.groupsOn(goos); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", goos, got, want)
		}
	}
}
