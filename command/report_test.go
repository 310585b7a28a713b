package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/command/base"
)

func TestReportTest(t *testing.T) {
	const good = `{"hook": "onFailure", "reporter": "slack", "delivered": true, "answer": "200 OK: ok"}`
	const bad = `{"hook": "onSuccess", "reporter": "mail", "delivered": false, "answer": "535 no\u001b[31m"}`
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/job-groups":
			_, _ = io.WriteString(w, `{"jobs": [{"name": "backup"}]}`)
		case r.Method != http.MethodPost || !strings.HasSuffix(r.URL.Path, "/test-reports") || strings.HasPrefix(r.URL.Path, "/jobs/bakcup"):
			http.Error(w, "404: Not Found", http.StatusNotFound)
		case r.URL.String() == "/test-reports":
			_, _ = io.WriteString(w, `[{"hook": "onProblem", "reporter": "slack", "delivered": true, "answer": "200 OK", "node": "b", "untested": "a was not tested"}]`)
		case r.URL.String() == "/test-reports?node=c":
			_, _ = io.WriteString(w, "[]")
		case r.URL.Path == "/jobs/good/test-reports":
			_, _ = io.WriteString(w, "["+good+"]")
		case r.URL.Path == "/jobs/silent/test-reports":
			_, _ = io.WriteString(w, "[]")
		default:
			_, _ = io.WriteString(w, "["+good+","+bad+"]")
		}
	}))
	t.Cleanup(server.Close)
	env := map[string]string{base.EnvAddress: server.URL}
	run(t, env, "report", "test").expect(t, base.ExitOK, []string{"onProblem  slack     delivered  200 OK (sent by b)\n"}, []string{"a was not tested"})
	run(t, env, "report", "test", "-node=c").expect(t, base.ExitFailed, nil, []string{"onProblem has no receivers"})
	run(t, env, "report", "test", "good").expect(t, base.ExitOK, []string{"onFailure  slack     delivered  200 OK: ok\n"}, nil)
	run(t, env, "report", "test", "backup").expect(t, base.ExitFailed, []string{"HOOK", `onSuccess  mail      failed     535 no\x1b[31m`}, nil)
	run(t, env, "report", "test", "-format=json", "backup").expect(t, base.ExitFailed, []string{`"delivered": false`}, nil)
	run(t, env, "report", "test", "silent").expect(t, base.ExitFailed, nil, []string{"silent has no report receivers", "onProblem"})
	run(t, env, "report", "test", "bakcup").expect(t, base.ExitFailed, nil, []string{`no job "bakcup"`, `"backup"`})
	run(t, map[string]string{base.EnvAddress: nobody}, "report", "test", "good").expect(t, base.ExitFailed, nil, []string{"cannot reach an agent"})
}
