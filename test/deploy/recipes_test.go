package deploy

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// startRecipe starts an agent with the job below a heading of recipes.md, after replacing pairs of texts in it.
// The job runs only on request.
func startRecipe(t *testing.T, heading string, replacements ...string) *testcluster.Node {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(root, "website", "recipes.md"))
	testutil.Must(t, err)
	_, recipe, _ := strings.Cut(string(page), "## "+heading+"\n\n```yaml\n")
	recipe, _, _ = strings.Cut(recipe, "```")
	recipe = regexp.MustCompile(`schedule: .*`).ReplaceAllString(recipe, `schedule: "0 0 1 1 * 2099"`)
	c := testcluster.New(t, testcluster.Options{Names: []string{"solo"}, Durable: true})
	n := c.Nodes[0]
	n.WriteFile("recipe.yaml", strings.NewReplacer(replacements...).Replace(recipe))
	c.Start()
	testcluster.Eventually(t, "the agent is ready", func() error {
		_, err := n.Get("/ready")
		return err
	})
	return n
}

// runRecipe runs a job to its end, and checks its result and a part of its output.
func runRecipe(t *testing.T, n *testcluster.Node, job string, succeeds bool, prints string) {
	t.Helper()
	stdout, stderr, code := n.Command("job", "run", "-wait", job)
	if (code == 0) != succeeds || !strings.Contains(stdout+stderr, prints) {
		t.Fatalf("exit code %d, want success %v and %q:\n%s%s", code, succeeds, prints, stdout, stderr)
	}
}

// mustRun returns the output of a program, which must succeed.
func mustRun(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := exec.Command(program, args...).CombinedOutput()
	require.NoError(t, err, "running %s %q:\n%s", program, args, out)
	return string(out)
}

func TestRecipeURL(t *testing.T) {
	testutil.Long(t, "needs curl")
	testutil.Program(t, "curl", "curl")
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/login":
		case r.Header.Get("Content-Length") == "":
			w.WriteHeader(http.StatusLengthRequired)
		case r.Header.Get("Authorization") == "Bearer expired":
			http.Redirect(w, r, "/login", http.StatusFound)
		case r.Method != http.MethodPost || r.Header.Get("Authorization") != "Bearer right":
			http.Error(w, "unknown token", http.StatusUnauthorized)
		}
	}))
	defer app.Close()
	headers := filepath.Join(t.TempDir(), "headers")
	n := startRecipe(t, "Call a URL", "https://app.example.com", app.URL, "/etc/yacron2/app-headers", headers)
	testutil.Must(t, os.WriteFile(headers, []byte("Authorization: Bearer right\n"), 0o600))
	runRecipe(t, n, "refresh", true, "")
	testutil.Must(t, os.WriteFile(headers, []byte("Authorization: Bearer wrong\n"), 0o600))
	runRecipe(t, n, "refresh", false, "unknown token")
	testutil.Must(t, os.WriteFile(headers, []byte("Authorization: Bearer expired\n"), 0o600))
	runRecipe(t, n, "refresh", false, "redirects")
}

func TestRecipeBackup(t *testing.T) {
	testutil.Long(t, "needs sqlite3")
	sqlite := testutil.Program(t, "sqlite3", "sqlite3")
	backups, database := t.TempDir(), filepath.Join(t.TempDir(), "app.db")
	old := filepath.Join(backups, "app-old.db")
	testutil.Must(t, os.WriteFile(old, nil, 0o600))
	testutil.Must(t, os.Chtimes(old, time.Time{}, time.Now().AddDate(0, -1, 0)))
	n := startRecipe(t, "Back up a database", "/var/backups/app", backups, "/var/lib/app/app.db", database)

	runRecipe(t, n, "backup", false, "unable to open")
	if kept, _ := filepath.Glob(backups + "/app-*"); len(kept) != 1 || kept[0] != old {
		t.Fatalf("after a failure: %q", kept)
	}
	mustRun(t, sqlite, database, "CREATE TABLE orders AS SELECT 42")
	runRecipe(t, n, "backup", true, "")
	kept, _ := filepath.Glob(backups + "/*")
	if len(kept) != 1 || mustRun(t, sqlite, kept[0], "SELECT * FROM orders") != "42\n" {
		t.Errorf("after a success: %q", kept)
	}
}
