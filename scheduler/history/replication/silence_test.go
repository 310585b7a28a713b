package replication

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// silenceUntilFull creates silences until one is refused, and returns how many were accepted.
func silenceUntilFull(t *testing.T, p *poller, prefix string, owns func(string) bool) int {
	for i := range maxSilences + 1 {
		s := history.Silence{Match: fmt.Sprint(prefix, i), Since: time.Now(), Until: time.Now().Add(time.Hour), Note: "the vendor is fixing it"}
		if _, err := p.Silence(t.Context(), s, owns); errors.Is(err, ErrTooManySilences) {
			return i
		}
	}
	t.Fatal("there is no limit")
	return 0
}

// Each pod reads only the page of its predecessor, which had no time to write a last page, and one outdated page.
func TestAcceptedSilencesSurviveTheLossOfAllPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pod := newPoller(t, "first")
		pod.post(pod)
		ofTeam := silenceUntilFull(t, pod, "team", func(pattern string) bool { return strings.HasPrefix(pattern, "team") })
		ofOperator := silenceUntilFull(t, pod, "job", nil)
		if ofTeam < 2 || ofOperator < 2*ofTeam {
			t.Errorf("accepted %d silences of a limited token, and %d others", ofTeam, ofOperator)
		}
		wait(5 * time.Second)
		outdated := *pod.page.Load()
		_, err := pod.Silence(t.Context(), history.Silence{Match: "job0", Since: time.Now()}, nil)
		testutil.Must(t, err)

		for i := range 3 {
			wait(5 * time.Second)
			next := newPoller(t, fmt.Sprint("pod-", i))
			next.post(next)
			next.receive(t, *pod.page.Load())
			pod = next
		}
		want := ofTeam + ofOperator - 1
		before := len(pod.db.Silences().Active())
		pod.receive(t, outdated)
		if after := len(pod.db.Silences().Active()); before != want || after != want {
			t.Errorf("%d silences, and %d after the outdated page; want %d", before, after, want)
		}
	})
}
