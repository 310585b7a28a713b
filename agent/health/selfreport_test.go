package health

import (
	"reflect"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
)

func TestReportOfAConfinedWorkerIsOnlyAboutItself(t *testing.T) {
	own := Trouble(codeUndelivered, "web", "lost", "slack")
	disguised := own
	disguised.Kind = api.ConditionFailing
	disguised.Job = "backup"
	disguised.Jobs = []string{"backup"}
	told := SelfReport{
		Tags: []string{"db"},
		Troubles: []Problem{
			disguised,
			Trouble(CodeDisk, "db", "of another host"),
			Trouble(Key(CodeDisk, "db"), "web", "with the host in its code"),
			Trouble(api.CodeMemberRemoved, "web", "not for it to say"),
			{OpenProblem: api.OpenProblem{Key: api.ConditionFailing}}, // would keep all failures open while it is down
		},
		Jobs: map[string]JobReport{"every": {Failed: &api.Run{Node: "db"}, Missed: &api.Missed{Node: "db"}}},
	}
	want := SelfReport{
		Troubles: []Problem{own},
		Jobs:     map[string]JobReport{"every": {Failed: &api.Run{Node: "web"}, Missed: &api.Missed{Node: "web"}}},
	}
	if got := told.Confine("web"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestConfinedWorkerChoosesNeitherRepairNorLongKey(t *testing.T) {
	p := Trouble(CodeReload, "web", "failed", strings.Repeat("x", 40_000))
	p.Repair = "On a voter, run something"
	got := (&SelfReport{Troubles: []Problem{p}}).Confine("web").Troubles[0]
	if got.Repair != "Once the cause is fixed, on web: yacron2 reload" || len(got.Key) > 100 {
		t.Errorf("the repair is %q, and the key has %d bytes", got.Repair, len(got.Key))
	}
}
