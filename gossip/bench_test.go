package gossip

import (
	"fmt"
	"testing"
)

// BenchmarkUpdate measures the update of one and of many keys over three nodes without disks.
func BenchmarkUpdate(b *testing.B) {
	c := agreed(b)
	for _, n := range []int{1, 1000, 10_000} {
		keys := make([]string, n)
		for i := range keys {
			keys[i] = fmt.Sprintf("job-%04d", i)
		}
		stored(b, c.nodes["a"], keys...)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			for b.Loop() {
				stored(b, c.nodes["a"], keys...)
			}
		})
	}
}
