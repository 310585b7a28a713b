package netcluster

import (
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/testcluster"
)

// noon returns a time that is some seconds after a fixed noon.
func noon(seconds float64) time.Time {
	return time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC).Add(time.Duration(seconds * float64(time.Second)))
}

func TestReport(t *testing.T) {
	a := Audit{
		From: noon(0), To: noon(9), Period: time.Second,
		Missed: []Record{{Node: "b", First: noon(2), Last: noon(2), Code: "no-quorum", Reason: "no quorum"}, {Node: "a", First: noon(3), Last: noon(5), Reason: "lost"}},
	}
	ran := func(seconds float64, node string) {
		a.Ran = append(a.Ran, testcluster.Entry{Job: "x", Firing: noon(seconds), Node: node, Attempt: 1})
	}
	ran(0, "a")
	ran(1, "a")
	ran(1, "b")
	ran(9, "b")
	b := a.Report()
	if b.Firings != 10 || b.Ran != 3 || len(b.Duplicates) != 2 || b.LongestGap != 8*time.Second {
		t.Errorf("report %+v", b)
	}
	causes := map[float64]string{
		2: "b: no quorum",
		3: "a: lost", 4: "a: lost", 5: "a: lost",
		6: "", 7: "", 8: "",
	}
	if len(b.Lost) != len(causes) {
		t.Errorf("%d losses, want %d", len(b.Lost), len(causes))
	}
	for _, l := range b.Lost {
		if want := causes[l.Firing.Sub(noon(0)).Seconds()]; l.Cause != want {
			t.Errorf("cause of %v is %q, want %q", l.Firing, l.Cause, want)
		}
	}
	if got := b.Unexplained(); len(got) != 3 || !got[0].Equal(noon(6)) || !got[1].Equal(noon(7)) {
		t.Errorf("unexplained: %v", got)
	}
	if text := b.String(); !strings.Contains(text, "10 firings: 3 ran") || !strings.Contains(text, "3  unexplained") {
		t.Errorf("summary %q", text)
	}
}
