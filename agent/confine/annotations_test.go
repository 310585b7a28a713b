package confine

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// submitAnnotation returns the data that the voter stores for an annotation of web1, or nil.
func (v *voter) submitAnnotation(t *testing.T, kind, job string, value any) []byte {
	t.Helper()
	data, err := json.Marshal(value)
	testutil.Must(t, err)
	kept, err := v.submit(history.Entry{Annotation: &history.Annotation{ID: "1", Kind: kind, Job: job, Node: "web1", At: time.Now(), Data: data}})
	testutil.Must(t, err)
	if len(kept) == 0 {
		return nil
	}
	return kept[0].Annotation.Data
}

func TestAnnotationIsEncodedAgain(t *testing.T) {
	for sent, want := range map[string]string{
		`{"CODE":"paused","padding":"x","first":"9999-12-31T23:30:00-01:00"}`: `{"first":"2199-01-01T00:00:00Z","code":"paused"}`,
		`{"code":"two\nlines"}`: `{"code":"unknown"}`,
		`{"code":1}`:            "",
	} {
		if got := newVoter(t).submitAnnotation(t, history.SkipKind, "sitemap", json.RawMessage(sent)); string(got) != want {
			t.Errorf("%s is stored as %s", sent, got)
		}
	}
}

func TestTroublesBeyondTheQuotaAreAnnounced(t *testing.T) {
	v := newVoter(t)
	stored := func(troubles ...health.Problem) (keys []string) {
		var report health.SelfReport
		testutil.Must(t, json.Unmarshal(v.submitAnnotation(t, history.SelfReportKind, "", health.SelfReport{Troubles: troubles}), &report))
		for _, p := range report.Confine("web1").Troubles {
			keys = append(keys, p.Key)
		}
		return keys
	}
	ignored := func(n int) health.Problem {
		return health.Trouble("not-in-effect", "web1", "ignored", fmt.Sprint(n), "", "")
	}
	for n := range maxTroubles {
		stored(ignored(n))
	}
	reload := health.Trouble(health.CodeReload, "web1", "failed")
	want := []string{ignored(0).Key, reload.Key, health.MoreTroubles("web1").Key}
	if got := stored(ignored(0), ignored(maxTroubles), reload); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestStoredBytesAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v, text := newVoter(t), strings.Repeat("x", history.MaxText)
		stored := 0
		for range annotationsBurst/len(text) + 1 {
			stored += len(v.submitAnnotation(t, "action", "", api.Action{Detail: text}))
		}
		if stored > annotationsBurst || len(v.Troubles()) != 1 {
			t.Errorf("%d bytes of actions are stored, and the troubles are %q", stored, v.Troubles())
		}

		v.sender("web1").details.AllowN(time.Now(), detailsBurst-len(text))
		for _, want := range []int{len(text), briefText} {
			kept, err := v.submit(history.Entry{Run: &history.Run{ID: runID(1), Job: "sitemap", Node: "web1", Outcome: history.Failure, FailReason: text}})
			testutil.Must(t, err)
			if got := len(kept[0].Run.FailReason); got != want {
				t.Errorf("the reason has %d bytes, want %d", got, want)
			}
		}
	})
}

func TestNamesOfFormerWorkersCountUntilTheyAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newNameQuota(1)
		for range sharedQuotas {
			if !q.admits("a") || q.admits("b") {
				t.Fatal("the worker must get exactly one name")
			}
			q.handOver()
		}
		if q.admits("a") {
			t.Error("joining again has refilled the quota")
		}
		<-time.After(hostjobs.ForgottenAfter)
		if !q.admits("a") {
			t.Error("forgotten workers still count")
		}
	})
}
