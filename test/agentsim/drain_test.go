package agentsim

import (
	"net/http"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Node c is down while b is undrained. Later, c is the only node that can tell a, which has lost its disk.
func TestUndrainSurvivesTheLossOfOneDisk(t *testing.T) {
	play(t, setup{size: 3}, 1, func(w *world) {
		w.editions = append(w.editions, edition{"tick": {"schedule": every(30)}})
		for _, n := range w.nodes {
			n.load()
		}
		a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
		post := func(path string) func() {
			return func() { testutil.Must(w.t, a.running.call(http.MethodPost, path, nil, nil)) }
		}
		for _, event := range []func(){
			post("/drain?node=b"),
			func() { c.crash(false) },
			post("/undrain?node=b"),
			c.start,
			func() {
				a.crash(true)
				b.crash(false)
				a.start()
				sleep(time.Second) // Node a has connected, but has yet to read the list.
				post("/drain?force=true&node=c")()
			},
			b.start,
		} {
			sleep(8 * time.Second)
			event()
		}
		sleep(8 * time.Second)
		for _, n := range w.nodes {
			if drained := get[api.Cluster](n, "/cluster").Drained; len(drained) != 1 || drained[0].Node != c.name {
				w.t.Errorf("%s lists %+v as drained, want only c", n, drained)
			}
		}
	})
}
