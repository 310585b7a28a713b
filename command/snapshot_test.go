package command

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

func TestSnapshotSaveKeepsFileUnlessComplete(t *testing.T) {
	var whole bytes.Buffer
	if err := gzip.NewWriter(&whole).Close(); err != nil {
		t.Fatal(err)
	}
	agent := func(data []byte) map[string]string {
		server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/gzip")
			_, _ = w.Write(data)
		}))
		t.Cleanup(server.Close)
		return map[string]string{base.EnvAddress: server.URL}
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "history.snap")
	run(t, agent(whole.Bytes()), "snapshot", "save", path).expect(t, base.ExitOK, []string{"Saved"}, nil)
	run(t, agent(whole.Bytes()[:whole.Len()-1]), "snapshot", "save", path).expect(t, base.ExitFailed, nil, []string{"incomplete"})
	files, _ := os.ReadDir(dir)
	assert.Len(t, files, 1, "the failed save should not leave a temporary file")
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, whole.Bytes(), got, "the failed save should keep the earlier snapshot")
	run(t, agent(whole.Bytes()), "snapshot", "save", "-").expect(t, base.ExitOK, []string{whole.String()}, nil)
	run(t, agent(whole.Bytes()), "snapshot", "save", dir).expect(t, base.ExitFailed, nil, []string{"not a regular file"})
}

func TestSnapshotRestoreSaysWhatItLeftOut(t *testing.T) {
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Write([]byte(`{"records": 20, "added": 6, "too_old": 2, "no_room": 3, "conflicting": 4, "future": 5, "shortened": 1}`))
	}))
	defer server.Close()
	run(t, map[string]string{base.EnvAddress: server.URL}, "snapshot", "restore", os.DevNull).expect(t, base.ExitOK, []string{"Added 6 of 20"},
		[]string{"2 records older", "3 records because the history is full", "4 records for which the agent already has", "5 records dated", "texts of 1 record"})
}

func TestSnapshotErrors(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, nil), "TERM": "xterm"}
	path := filepath.Join(t.TempDir(), "none")
	run(t, env, "snapshot", "save").expect(t, base.ExitMisuse, nil, []string{"one file name"})
	run(t, env, "snapshot", "save", "-").expect(t, base.ExitMisuse, nil, []string{"binary data"})
	run(t, env, "snapshot", "restore", path).expect(t, base.ExitFailed, nil, []string{path})
}
