package hostjobs

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestAThousandFormerHostsAreForgotten(t *testing.T) {
	db := history.NewMemory()
	now := time.Now()
	for i := range 1000 {
		node := fmt.Sprint("web", i)
		testutil.Must(t, db.AddAnnotation(history.Annotation{Kind: summaryKind, Job: "job of " + node, Node: node, HostJob: true, At: now}))
		db.Alarms.Set(history.Alarm{Job: "every", Check: "lateAfter", Node: node})
		db.Alarms.Set(history.Alarm{Job: health.Key("failing", "every", node), Resolved: true, Notified: true, Subject: history.AlarmSubject{Node: node}})
	}
	db.Alarms.Set(history.Alarm{Job: health.Key("failing", "shared", ""), Problem: "open", Subject: history.AlarmSubject{Node: "web1"}})

	s := Sweeper{History: db, Members: func() map[string]string { return map[string]string{"web7": ""} }}
	for _, hosts := range []int{1000, 1} {
		s.sweep(now.Add(2 * renewAfter))
		jobs := db.HostJobs()
		alarms := db.Alarms.Select(func(*history.Alarm) bool { return true })
		if len(jobs) != hosts || len(alarms) != 2*hosts+1 {
			t.Errorf("%d jobs and %d alarms are left, want those of %d hosts", len(jobs), len(alarms), hosts)
		}
	}
}
