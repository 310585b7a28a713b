package agentsim

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The first job runs on node b, and creates the directory of its step in the first two rounds. Node c always has
// such a directory.
func TestStepStaysOnTheHostThatHasCreatedItsDirectory(t *testing.T) {
	play(t, setup{size: 3}, 1, func(w *world) {
		const dir = "/work"
		b, c := w.nodes[1], w.nodes[2]
		hosts := []string{b.name, c.name}
		testutil.Must(w.t, os.Mkdir(c.file(dir), 0o700))
		w.editions = append(w.editions, edition{
			"fetch": {"schedule": every(15), "nodes": hosts, "lasts": 1500},
			"send":  {"after": []string{"fetch"}, "nodes": hosts, "workingDirectory": dir},
		})
		for _, n := range w.nodes {
			n.load()
		}
		for _, round := range []time.Duration{15 * time.Second, 30 * time.Second} {
			w.after(round+time.Second, func() { testutil.Must(w.t, os.Mkdir(b.file(dir), 0o700)) })
			w.after(round+6*time.Second, func() { testutil.Must(w.t, os.Remove(b.file(dir))) })
		}
		w.after(55*time.Second, func() {
			var got []string
			w.locked(func() {
				for _, p := range w.processes {
					if p.job == "send" {
						got = append(got, p.on.name)
					}
				}
			})
			if want := []string{"b", "b", "c"}; !slices.Equal(got, want) {
				w.t.Errorf("the step ran on %v, want %v", got, want)
			}
		})
	})
}
