package cluster

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestClusterJoinReadsSavedTokens(t *testing.T) {
	token := "yacron2-join-1." + base64.RawURLEncoding.EncodeToString([]byte(`{"n":"b","s":"s","m":[{"a":"127.0.0.1:1","k":"`+strings.Repeat("A", 43)+`"}]}`))
	for _, text := range []string{
		token, token + "\nOn the new node\n", "\ufeff" + token + "\r\n", "\n\n  " + token + "\n", `"` + token + `"`,
		token[:60] + " \r\n  " + token[60:], "```\n" + token + "\n```\n", "\xff\xfe" + strings.Join(strings.Split(token+"\r\n", ""), "\x00") + "\x00",
	} {
		c := &base.Command{Env: base.Env{Stdin: strings.NewReader(text)}, Args: []string{"-"}}
		got, err := readToken(c)
		require.NoError(t, err, "token saved as %q", text)
		assert.Equal(t, "b", got.Name, "node name in the token saved as %q", text)
	}
}

func TestClusterJoinNoticesTheNameOfAnImage(t *testing.T) {
	dir := t.TempDir()
	generated := (&nodeSetup{name: "image1", confined: true}).text("")
	member, err := roster.Found("image1", "a:1")
	testutil.Must(t, err)
	for name, tt := range map[string]struct {
		file, pattern   string
		identity        *roster.Identity
		refused, warned bool
	}{
		"image without a key":        {generated, "*", nil, true, false},
		"name written by hand":       {"cluster: {nodeName: image1, confined: true}", "*", nil, false, true},
		"host name does not fit":     {generated, "image?", nil, false, true},
		"renamed or copied member":   {generated, "*", member, false, true},
		"member named for its token": {generated, "image?", member, false, false},
	} {
		testutil.Must(t, os.WriteFile(filepath.Join(dir, "cluster.yaml"), []byte(tt.file), 0o600))
		cfg, diags := agent.Load(agent.Options{ConfigDirs: []string{dir}, DataDir: t.TempDir()})
		require.NotNil(t, cfg, "%s: the configuration should load:\n%v", name, diags)
		var warnings strings.Builder
		s := &nodeSetup{name: "image1", confined: true, cfg: cfg, identity: tt.identity}
		err := s.checkCopiedName(&base.Command{Env: base.Env{Stderr: &warnings}}, &roster.Token{Name: tt.pattern, Reusable: true})
		assert.Equal(t, tt.refused, err != nil, "%s: whether the name is refused; error: %v", name, err)
		warned := strings.Contains(warnings.String(), "the host name is")
		assert.Equal(t, tt.warned, warned, "%s: whether the command warns; stderr: %s", name, &warnings)
	}
}

func TestClusterSetupFindsTheDefaultDataDir(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte("jobs: []\n"), 0o600))
	c := &base.Command{Env: base.Env{Account: agent.AccountPaths{DataDir: filepath.Join(t.TempDir(), "default")}}}
	s := &nodeSetup{Source: base.Source{Options: agent.Options{ConfigDirs: []string{dir}, Account: c.Account}}, advertise: "127.0.0.1:1"}
	require.NoError(t, s.prepare(c))
	assert.Equal(t, c.Account.DataDir, s.dataDir, "data directory")
}
