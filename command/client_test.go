package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/status"
	"github.com/yacron2/yacron2/internal/version"
)

func TestCommandsCheckTheAgentsVersionOnce(t *testing.T) {
	const reads, changes = "job list", "snapshot restore"
	file := filepath.Join(t.TempDir(), "snapshot")
	require.NoError(t, os.WriteFile(file, []byte("data"), 0o600))
	for _, c := range []struct {
		version     string
		sendsHeader bool
		line        string
		code        int
		asked       string
	}{
		{version.Version, true, reads, base.ExitOK, "GET /jobs, GET /removed-runs, GET /cluster"},
		{version.Version, true, changes, base.ExitOK, "GET /version, POST /snapshot/restore"},
		{"0.12.0", true, reads, base.ExitOK, "GET /jobs, GET /removed-runs, GET /cluster"},
		{"0.12.0", true, changes, base.ExitOK, "GET /version, POST /snapshot/restore"},
		{"0.11.0", true, reads, base.ExitFailed, "GET /jobs"},
		{"0.10.0", false, reads, base.ExitFailed, "GET /jobs, GET /version"},
		{"0.10.0", false, changes, base.ExitFailed, "GET /version"},
		{"0.10.0", false, "pause j", base.ExitFailed, "GET /jobs/j, GET /version"},
		{"0.10.0", false, "status", status.ExitTrouble, "GET /cluster, GET /version"},
		{"0.99.0", true, "cancel j", base.ExitFailed, "GET /jobs/j"},
	} {
		var asked []string
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked = append(asked, r.Method+" "+r.URL.Path)
			if c.sendsHeader {
				w.Header().Set(api.HeaderVersion, c.version)
			}
			answer, ok := map[string]string{"/version": c.version, "/jobs": "[]", "/removed-runs": "[]", "/snapshot/restore": "{}"}[r.URL.Path]
			if !ok {
				w.WriteHeader(http.StatusNotFound)
			}
			_, _ = io.WriteString(w, answer)
		}))
		args := strings.Fields(c.line)
		if c.line == changes {
			args = append(args, file)
		}
		r := run(t, map[string]string{base.EnvAddress: server.URL}, args...)
		server.Close()
		assert.Equal(t, c.code, r.code, "exit code of %s with an agent of %s: %s", c.line, c.version, r.err)
		assert.Equal(t, c.asked, strings.Join(asked, ", "), "requests of %s to an agent of %s", c.line, c.version)
		assert.Equal(t, c.code != base.ExitOK, strings.Contains(r.err, "the agent has version "+c.version), "whether %s names the version: %s", c.line, r.err)
	}
}
