package command

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/shell"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/readfile"
)

func TestOverview(t *testing.T) {
	for _, flag := range append([]string{"help"}, helpFlags...) {
		r := run(t, nil, flag)
		r.expect(t, base.ExitOK, []string{"Usage: yacron2 COMMAND"}, nil)
		golden(t, "help/overview.txt", r.out)
	}
	run(t, nil).expect(t, base.ExitMisuse, nil, []string{"Usage: yacron2 COMMAND"})

	overview := run(t, nil, "help", "all").out
	golden(t, "help/all.txt", overview)
	for _, c := range commands(base.Env{Getenv: os.Getenv}) {
		if c.Takes != base.ArgSubcommand {
			assert.Equal(t, 1, strings.Count(overview, "\n  "+c.Name+"  "), "lines for %s", c.Name)
		}
	}
}

// TestHelp pins the help of every command, and checks the rules that apply to all.
func TestHelp(t *testing.T) {
	for _, e := range commands(base.Env{Getenv: os.Getenv}) {
		t.Run(e.Name, func(t *testing.T) {
			words := strings.Fields(e.Name)
			r := runHelp(append(words, "-help")...)
			r.expect(t, base.ExitOK, []string{"Usage: yacron2 " + e.Name}, nil)
			golden(t, "help/"+strings.ReplaceAll(e.Name, " ", "-")+".txt", r.out)
			for line := range strings.Lines(r.out) {
				if len(line) > 85 || strings.TrimRight(line, " \n") != strings.TrimRight(line, "\n") {
					t.Errorf("too long, or blanks at its end: %q", line)
				}
			}
			if short := runHelp(append(words, "-h")...); short != r {
				t.Error("-h gives another help")
			}
			if before := runHelp(append([]string{"help"}, words...)...); before != r {
				t.Errorf("yacron2 help %s gives another help", e.Name)
			}
			synopsis := e.Synopsis()
			assert.NotEmpty(t, synopsis, "synopsis")
			assert.LessOrEqual(t, len(synopsis), 60, "length of the synopsis %q", synopsis)
			assert.NotRegexp(t, `\.$`, synopsis, "the synopsis should not end with a full stop")
		})
	}
}

// runHelp executes a command line that asks for help, with the real defaults.
func runHelp(args ...string) result {
	var out, err bytes.Buffer
	env := ProcessEnv()
	env.Stdout, env.Stderr = &out, &err
	return result{Run(args, env), out.String(), err.String()}
}

// TestMisuse checks arguments that every command rejects.
func TestMisuse(t *testing.T) {
	for _, e := range commands(base.Env{Getenv: os.Getenv}) {
		t.Run(e.Name, func(t *testing.T) {
			words := strings.Fields(e.Name)
			r := run(t, nil, append(words, "-no-such-option")...)
			r.expect(t, base.ExitMisuse, nil, []string{"error: ", "hint: yacron2 " + e.Name + " -help"})
		})
	}
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"memebrs"}, `unknown command "memebrs", did you mean "members"?`},
		{[]string{"help", "memebrs"}, `unknown command "memebrs", did you mean "members"?`},
		{[]string{"import"}, "crontabs need no conversion"},
		{[]string{"entirely-else"}, `unknown command "entirely-else"` + "\n"},
		{[]string{"tls", "ca", "creat"}, `yacron2 tls ca has no subcommand "creat", did you mean "create"?`},
		{[]string{"members", "-addresss=x"}, "unknown option -addresss, did you mean -address?"},
		{[]string{"members", "--frmat", "json"}, "unknown option -frmat, did you mean -format?"},
		{[]string{"members", "-format=xml"}, "-format=xml: must be table or json"},
		{[]string{"members", "-format"}, "missing value for -format"},
		{[]string{"members", "b"}, `unexpected argument "b"`},
		{[]string{"members", "b", "-format=json"}, `unexpected argument "b"`},
		{[]string{"members", "-format=json", "--", "-self"}, `unexpected argument "-self"`},
		{[]string{"members", "b", "-formt=json"}, "unknown option -formt, did you mean -format?"},
		{[]string{"leader", "-self=maybe"}, `invalid boolean value "maybe" for -self`},
		{[]string{"tls", "ca", "create", "-days=x"}, `invalid value "x" for -days`},
	} {
		run(t, nil, test.args...).expect(t, base.ExitMisuse, nil, []string{"error: ", test.want})
	}
	for _, words := range []string{"job", "config", "tls", "tls ca", "tls cert"} {
		run(t, nil, strings.Fields(words)...).expect(t, base.ExitMisuse, nil, []string{"Usage: yacron2 " + words, "Subcommands:"})
	}
}

// asking lists the commands that need an agent, with arguments that are fine.
var asking = [][]string{
	{"members"}, {"members", "-format=json"}, {"leader"}, {"leader", "-self"},
	{"fleet"}, {"why", "a"}, {"why", "-at=2026-03-01", "a"}, {"reload"}, {"job", "list"}, {"job", "show", "a"}, {"job", "history", "a"}, {"job", "logs", "a"}, {"job", "run", "a"}, {"job", "cancel", "a"},
	{"job", "pause", "a"}, {"job", "resume", "a"}, {"events"}, {"events", "-format=json"},
}

func TestNoAgent(t *testing.T) {
	for _, args := range asking {
		t.Run(strings.Join(args, " "), func(t *testing.T) {
			address := nobody
			run(t, map[string]string{base.EnvAddress: address}, args...).
				expect(t, base.ExitFailed, nil, []string{"error: cannot reach an agent at " + address + ": ", "refused", "is it running? set -address or " + base.EnvAddress})

			env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/cluster": "<html>", "/jobs": "<html>", "/jobs/a/runs": "<html>", "/jobs/a/logs": "<html>", "/jobs/a/why": "<html>", "/jobs/a": "<html>", "/events": "<html>", "/jobs/a/pause": "<html>", "/fleet": "<html>", "/reload": "<html>"})}
			want := "the response is not from a yacron2 agent"
			if args[0] == "job" && (args[1] == "run" || args[1] == "cancel" || args[1] == "resume") {
				want = "the agent has no job"
			}
			run(t, env, args...).expect(t, base.ExitFailed, nil, []string{want})

			run(t, map[string]string{base.EnvAddress: "ftp://host"}, args...).
				expect(t, base.ExitFailed, nil, []string{`error: address "ftp://host": scheme "ftp" is not supported`})
			run(t, map[string]string{base.EnvCAFile: "/does/not/exist.pem"}, args...).
				expect(t, base.ExitFailed, nil, []string{"error: CA file: ", "no such file"})
		})
	}
}

func TestToken(t *testing.T) {
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer right" {
			http.Error(w, "401: Unauthorized", http.StatusUnauthorized)
			return
		}
		http.Error(w, "\x1b[31mbroken", http.StatusInternalServerError)
	}))
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("right\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range asking {
		env := map[string]string{base.EnvAddress: server.URL}
		run(t, env, args...).expect(t, base.ExitFailed, nil, []string{"error: the agent requires a token", "hint: set " + base.EnvToken, "if web.listen includes unix://"})
		env[base.EnvToken] = "wrong"
		run(t, env, args...).expect(t, base.ExitFailed, nil, []string{"error: the agent does not accept this token"})
		env[base.EnvToken] = "right"
		run(t, env, args...).expect(t, base.ExitFailed, nil, []string{`error: request failed: \x1b[31mbroken` + "\n"})
		fromFile := map[string]string{base.EnvAddress: server.URL, base.EnvTokenFile: file}
		run(t, fromFile, args...).expect(t, base.ExitFailed, nil, []string{`error: request failed: \x1b[31mbroken` + "\n"})
		fromFile[base.EnvTokenFile] += "x"
		run(t, fromFile, args...).expect(t, base.ExitMisuse, nil, []string{"error: " + base.EnvTokenFile + ": ", "no such file"})
		run(t, env, append(args, "-token=wrong")...).expect(t, base.ExitFailed, nil, []string{"does not accept"})
	}
	run(t, map[string]string{base.EnvAddress: server.URL, base.EnvTokenFile: file}, "next", t.TempDir()).expect(t, base.ExitOK, []string{"No upcoming firings"}, []string{"broken"})
	if err := os.Truncate(file, readfile.MaxCredential+1); err != nil {
		t.Fatal(err)
	}
	run(t, map[string]string{base.EnvAddress: server.URL, base.EnvTokenFile: file}, asking[0]...).expect(t, base.ExitMisuse, nil, []string{"error: " + base.EnvTokenFile + ": ", "larger than the limit"})
}

// An option wins over its variable, and an empty option over a set variable.
func TestPrecedence(t *testing.T) {
	good, bad := serveCluster(t, threeNodes()), nobody
	env := map[string]string{base.EnvAddress: bad}
	run(t, env, "leader", "-address", good).expect(t, base.ExitOK, []string{"yacron-a"}, nil)
	env[base.EnvAddress] = good
	run(t, env, "leader").expect(t, base.ExitOK, []string{"yacron-a"}, nil)
	run(t, env, "leader", "-address", bad).expect(t, base.ExitFailed, nil, []string{bad})
	run(t, map[string]string{base.EnvCAFile: "/does/not/exist.pem"}, "leader", "-ca-file=", "-address", good).
		expect(t, base.ExitOK, []string{"yacron-a"}, nil)
}

func TestUntrustedServer(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	run(t, nil, "members", "-address", server.URL).
		expect(t, base.ExitFailed, nil, []string{"error: cannot verify the certificate of " + server.URL + ": ", "hint: set -ca-file"})
}

// The page about the command line has every command.
func TestCommandsAreDocumented(t *testing.T) {
	page, err := os.ReadFile(filepath.Join("..", "website", "commands.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range commands(base.Env{Getenv: os.Getenv}) {
		if e.Takes != base.ArgSubcommand && !strings.Contains(string(page), "`"+e.Name) {
			t.Errorf("%s is not on the page", e.Name)
		}
	}
}

func TestJobAliases(t *testing.T) {
	for word, name := range jobAliases {
		assert.Equal(t, runHelp(name, "-help"), runHelp("job", word, "-help"), "help of job %s", word)
		assert.NotContains(t, runHelp("help", "all").out, "job "+word, "list of commands")
	}
}

func TestExamplesOfEverydayCommandsAreValid(t *testing.T) {
	for _, name := range everyday.commands {
		require.Contains(t, examples, name)
		for _, e := range examples[name] {
			all := commands(testEnv(nil, io.Discard, io.Discard))
			c := all[slices.IndexFunc(all, func(c *base.Command) bool { return c.Name == name })]
			words, err := shell.Fields(e.arguments, nil)
			require.NoError(t, err)
			assert.NoError(t, c.Parse(words), "yacron2 %s %s", name, e.arguments)
		}
	}
}
