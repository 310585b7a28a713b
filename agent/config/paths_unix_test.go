//go:build unix

package config

import (
	"strings"
	"testing"
)

func TestLoadFindsWhatTheAgentRefuses(t *testing.T) {
	dir := directoryWith(t, map[string]string{"file": ""})
	peers := numbered(257, "{host: 'n#:1'},")
	for _, c := range []struct{ text, want string }{
		{"cluster: {listen: 'a:1', tls: {ca: a, cert: b, key: c}, peers: [" + peers + "]}", "error: 257 peers"},
		{"dataDir: ''\ncluster: {advertise: 'a:1'}", "advertise needs the dataDir"},
		{"cluster: {backend: kubernetes, kubernetes: {apiServer: 'HTTPS://a'}}", "must begin with https://"},
		{"cluster: {backend: kubernetes, kubernetes: {kubeconfig: DIR/absent}}", "cannot be read now"},
		{"dataDir: DIR/file", "is not a directory"},
		{"dataDir: DIR/file/data", "is not a directory"},
		{"logging: {file: DIR/absent/log}", "the directory of the log file does not exist"},
		{"logging: {file: DIR}", "the log file is a directory"},
		{"web: {listen: 'unix://DIR/file'}", "is not a socket"},
		{"web: {listen: 'unix:///" + strings.Repeat("a", 90) + "/s'}", "too long for a socket"},
		{"history: {maxAge: 90}", "note: maxAge has no unit, so records and output are kept for 90 seconds"},
	} {
		_, diags := loadFiles(t, testHost{}, yamlFile(strings.ReplaceAll(c.text, "DIR", dir)))
		wantProblem(t, diags, c.want)
	}
}
