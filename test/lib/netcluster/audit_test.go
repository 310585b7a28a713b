package netcluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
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
	assert.Equal(t, 10, b.Firings, "firings")
	assert.Equal(t, 3, b.Ran, "firings that ran")
	assert.Len(t, b.Duplicates, 2, "duplicates")
	assert.Equal(t, 8*time.Second, b.LongestGap, "longest gap")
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
	unexplained := b.Unexplained()
	require.Len(t, unexplained, 3, "unexplained firings")
	assert.WithinDuration(t, noon(6), unexplained[0], 0, "first unexplained firing")
	assert.WithinDuration(t, noon(7), unexplained[1], 0, "second unexplained firing")
	if text := b.String(); !strings.Contains(text, "10 firings: 3 ran") || !strings.Contains(text, "3  unexplained") {
		t.Errorf("summary %q", text)
	}
}
