package agentsim

import (
	"net/http"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// post sends a request to some node in the background. It may be refused.
func (w *world) post(path string, body any) {
	if n := pick(w, w.nodes...); n.up() {
		m := n.running
		w.logf("%s is asked %s %v", n.name, path, body)
		w.background.Go(func() {
			if err := m.call(http.MethodPost, path, body, nil); err != nil {
				w.logf("%v", err)
			}
		})
	}
}

// operate does what people do.
func (w *world) operate() {
	name := pick(w, w.editions[0].names()...)
	job := "/jobs/" + name
	oneOf := func(names ...string) string {
		if w.mixed {
			return name
		}
		return pick(w, names...)
	}
	switch w.rand.IntN(9) {
	case 8: // chain retry
		step, past := oneOf("left", "right", "fetch"), time.Now().Add(-w.upTo(30*time.Second)).Truncate(15*time.Second).UTC()
		asked, query := []attempt{{job: step, firing: past}}, "?again=true"
		if step == "left" {
			asked, query = append(asked, attempt{job: "right", firing: past}), query+"&with=right"
		}
		w.backfills, w.repeats = append(w.backfills, asked...), append(w.repeats, asked...)
		w.post("/jobs/"+step+"/firings/"+past.Format(time.RFC3339)+"/start"+query, nil)
	case 0:
		w.post(job+"/start", nil)
	case 1, 2:
		past := time.Now().Add(-w.upTo(30 * time.Second)).Truncate(5 * time.Second).UTC()
		w.backfills = append(w.backfills, attempt{job: name, firing: past})
		for range 2 { // two people have the same idea
			w.post(job+"/firings/"+past.Format(time.RFC3339)+"/start", nil)
		}
	case 3:
		w.post("/jobs/"+oneOf("dump", "fetch")+"/chain/start", nil)
	case 4:
		w.post(job+"/cancel", nil)
		w.post("/jobs/"+oneOf("flaky", "prefer-all", "left")+"/retries/cancel", nil)
	case 5, 6:
		scope, length := pick(w, "", "?scope=cluster"), time.Second+w.upTo(25*time.Second)
		w.pauses = append(w.pauses, pause{name, time.Now(), time.Now().Add(length)})
		w.post(job+"/pause"+scope, api.PauseRequest{Seconds: new(length.Seconds())})
		w.after(w.upTo(25*time.Second), func() { w.post(job+"/resume"+scope, nil) })
	default:
		node := pick(w, w.nodes...).name
		w.pauses = append(w.pauses, pause{node, time.Now(), w.began.Add(calmFrom)})
		w.post("/drain?force=true&node="+node, nil)
		w.after(w.upTo(15*time.Second), func() { w.post("/undrain?node="+node, nil) })
	}
}

// browse reads some page of some node. In whatever state that is, it must not fail.
func (w *world) browse() {
	job := "/jobs/" + pick(w, w.editions[0].names()...)
	path := pick(w, "/jobs", job, job+"/why", job+"/runs", job+"/chain", "/jobs/dump/chain", "/status", "/metrics", "/fleet", "/cluster")
	if n := pick(w, w.nodes...); n.up() {
		m, scope := n.running, pick(w, "", "?scope=cluster")
		w.background.Go(func() {
			if err := m.call(http.MethodGet, path+scope, nil, nil); err != nil && strings.Contains(err.Error(), ": 500 ") && m.alive.Err() == nil {
				w.broken("page", err)
			}
		})
	}
}

// approve decides the oldest round that waits.
func (w *world) approve() {
	w.post("/jobs/gate/decision", api.DecisionRequest{Decision: pick(w, api.Approve, api.Approve, api.Reject)})
}
