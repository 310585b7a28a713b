package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestAudit(t *testing.T) {
	hour := func(n time.Duration) api.Instant { return api.At(noon.Add(-n * time.Hour)) }
	pending := []api.AuditPeriod{{From: hour(0), To: hour(0), Count: 1, Reason: "they are not decided yet"}}
	answer := api.Audit{
		Node: "a", From: hour(24), To: hour(0), NotJudged: []api.AuditPeriod{{From: hour(24), To: hour(20), Reason: "no schedules are recorded for that time"}},
		Jobs: []api.JobAudit{
			{Name: "backup", Due: 20, Ran: 15, Skipped: map[string]int64{"paused": 1}, Missed: map[string]int64{"late": 1, "down": 2}, Unknown: 1, NotJudged: pending},
			{Name: "sync", Due: 20, Ran: 20, NotJudged: pending},
		},
	}
	audit := func(args ...string) result {
		return run(t, map[string]string{base.EnvAddress: serve(t, map[string]any{"/audit": answer})}, append([]string{"audit"}, args...)...)
	}
	audit("-from=1d").expect(t, base.ExitOK, []string{"40 due firings: none is unaccounted", "1 more job"}, nil)
	audit("-all").expect(t, base.ExitOK, []string{"sync    20"}, nil)
	sync := &answer.Jobs[1]
	sync.Twice, sync.Findings = 1, []api.AuditFinding{{Kind: api.AuditTwice, First: hour(5), Last: hour(5), Count: 1, Runs: []string{"r1", "r2"}}}
	audit("-format=json").expect(t, base.ExitFailed, []string{`"ran_twice": 1`}, nil)
	sync.Twice, sync.Ran, sync.Unaccounted = 0, 18, 2
	sync.Findings = []api.AuditFinding{{Kind: api.AuditUnaccounted, First: hour(3), Last: hour(2), Count: 2, Node: "b"}}
	r := audit()
	r.expect(t, base.ExitFailed, []string{"2 unaccounted"}, nil)
	golden(t, "audit.txt", r.out)

	answer.Jobs = []api.JobAudit{{Name: "new", Due: 1, Ran: 1, NotJudged: []api.AuditPeriod{{Count: 9, Reason: "outvoted"}}}}
	audit().expect(t, base.ExitOK, []string{"9 firings without a record cannot be judged"}, nil)
	answer.Jobs = nil
	audit("-job=typo").expect(t, base.ExitOK, []string{"no firing to judge"}, []string{"no job with a schedule matches"})
	audit("-from=soon").expect(t, base.ExitMisuse, nil, []string{"-from"})
	run(t, map[string]string{base.EnvAddress: nobody}, "audit").expect(t, base.ExitFailed, nil, []string{"cannot reach an agent"})
}

func TestActions(t *testing.T) {
	page := api.ActionPage{NextCursor: "more", Actions: []api.Action{
		{At: api.At(noon), Action: "pause", Node: "a", Match: "backup-*", Who: "root", Auth: "socket", Claimed: "\x1b[1mann", Detail: "disk full"},
		{At: api.At(noon), Action: "start", Node: "a", Job: "sync", Target: "b", RunID: "r1", Who: "ci", Auth: "token", Address: "10.0.0.7"},
		{At: api.At(noon), Action: "cancel", Node: "b", Job: "sync", Address: "10.0.0.8", Via: "web UI"},
		{At: api.At(noon), Action: "reload", Node: "c", Via: "file", Added: []string{"export"}, Removed: []string{"a", "b"}},
	}}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/actions": page})}
	r := run(t, env, "actions", "-n=8") // two pages
	r.expect(t, base.ExitOK, []string{"WHO"}, nil)
	golden(t, "actions.txt", r.out)
	run(t, env, "actions", "-n=-1").expect(t, base.ExitMisuse, nil, []string{"-n=-1"})
	run(t, map[string]string{base.EnvAddress: serve(t, map[string]any{"/actions": api.ActionPage{}})}, "actions", "-format=json").expect(t, base.ExitOK, []string{"[]"}, nil)
	run(t, map[string]string{base.EnvAddress: nobody}, "actions").expect(t, base.ExitFailed, nil, []string{"cannot reach an agent"})
}

func TestAuditShowsItsProgressOnlyOnATerminal(t *testing.T) {
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "event: progress\ndata: {\"done\": 1, \"total\": 4, \"records\": 70}\n\nevent: end\ndata: {\"audit\": {}}\n\n")
	}))
	defer server.Close()
	for terminal, want := range map[string]string{"": "", "xterm": "\r\x1b[KAuditing: 25% of the jobs, 70 records read\r\x1b[K"} {
		got := run(t, map[string]string{"TERM": terminal}, "audit", "-address", server.URL)
		got.requireCode(t, base.ExitOK)
		assert.Equal(t, want, got.err, "standard error with TERM=%s", terminal)
	}
}
