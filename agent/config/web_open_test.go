package config

import (
	"os"
	"path/filepath"
	"testing"
)

// Without a token, only a socket that gives every account access to root's jobs causes a warning.
func TestOpenListeners(t *testing.T) {
	const token = ", authToken: {value: x}"
	for _, c := range []struct {
		web         string
		plain, root int // warnings, by the agent's account
	}{
		{`listen: ["http://127.0.0.1:80", "http://[::1]:80", "http://localhost:80", "http://a.localhost:80"]`, 0, 0},
		{`listen: ["http://0.0.0.0:80", "http://*:80", "http://[::]:80", "http://cron.example.com:80"]`, 0, 0},
		{`listen: ["http://0.0.0.0:80", "http://127.0.0.1:80"], anonymousScopes: [operate]`, 0, 0},
		{`listen: ["http://0.0.0.0:80", "http://127.0.0.1:80"]` + token, 0, 0},
		{`listen: ["unix:///s", "unix:///t"]`, 0, 0},
		{`listen: ["unix:///s", "unix:///t"], socketMode: "0660"`, 0, 0},
		{`listen: ["unix:///s", "unix:///t"], socketMode: "0666"`, 0, 1},
		{`listen: ["unix:///s"], socketMode: "0666"` + token, 0, 0},
		{`listen: []`, 0, 0},
	} {
		file := filepath.Join(t.TempDir(), "a.yaml")
		if err := os.WriteFile(file, []byte("web: {"+c.web+"}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		for root, want := range map[bool]int{false: c.plain, true: c.root} {
			cfg, diags := Load(Sources{Files: []string{file}, Host: testHost{root: root}})
			if cfg == nil || len(diags.Warnings()) != want {
				t.Errorf("%s, as root: %v: want %d warnings, got %v", c.web, root, want, diags)
			}
		}
	}
}
