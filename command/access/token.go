package access

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/safefile"
)

// NewToken is the JSON output of token create.
type NewToken struct {
	Token string `json:"token"`
	File  string `json:"file,omitempty"`
	YAML  string `json:"yaml"`
}

// TokenCreateCommand defines "yacron2 token create".
func TokenCreateCommand(c *base.Command) base.Action {
	c.Describe("Create a token for the HTTP API", "[options]", `
Prints a new random token, and the lines that add it to the configuration. The
token works once an agent has loaded these lines.`)
	scopes := config.Scopes()
	name := c.Flags.String("name", "", "`NAME` of the token in logs and records. The default is the name of its scope.")
	scope := c.Flags.String("scope", string(config.ScopeRead), "`SCOPE` of the token: "+strings.Join(scopes, ", ")+". The default is read.")
	file := c.Flags.String("file", "", "Write the token to this new `FILE`, so that the configuration does not contain it.")
	var jobs []string
	c.Flags.Commas("jobs", "Limit the token to the jobs that match these comma-separated `PATTERNS`, such as backup-*.", func(pattern string) error {
		if jobs = append(jobs, strings.TrimSpace(pattern)); !isName(jobs[len(jobs)-1]) {
			return errors.New("expected job names or patterns such as backup-*")
		}
		return nil
	})
	c.FormatFlag()
	return func(context.Context) (err error) {
		*name = cmp.Or(*name, *scope)
		switch {
		case !slices.Contains(scopes, *scope):
			return base.Usagef("-scope=%s: must be one of %s", *scope, strings.Join(scopes, ", "))
		case !isName(*name):
			return base.Usagef("-name must be printable text")
		}
		t := NewToken{Token: "y2_" + rand.Text()} // the prefix lets scanners find a token that has leaked
		source := "value: " + t.Token
		if *file != "" {
			if t.File, err = writeToken(*file, t.Token); err != nil {
				return err
			}
			source = "fromFile: " + strconv.Quote(t.File)
		}
		t.YAML = fmt.Sprintf("web:\n  tokens:\n    - name: %q\n      scope: %s\n      %s\n", *name, *scope, source)
		if len(jobs) > 0 {
			t.YAML += "      jobs: [" + strings.Join(lists.Map(jobs, strconv.Quote), ", ") + "]\n"
		}
		return c.Show(t, nil, func() {
			c.Printf("Token: %s\n\nAdd it to the web section on each node%s, and run yacron2 reload:\n\n%s\n", t.Token, render.If(t.File != "", ", with the file"), t.YAML)
			c.Printf("Once any token is configured, every client must send a token. Commands read the token from %s.\n", base.EnvToken)
		})
	}
}

func isName(text string) bool {
	return text != "" && utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}

// writeToken creates a file that only its owner can read, and returns its absolute path.
func writeToken(name, token string) (string, error) {
	f, err := safefile.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return "", base.Failf("%s already exists", name).WithHint("choose a different -file, or delete the existing file to replace its token")
	}
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(token + "\n")
	if err = errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, os.Remove(name))
	}
	return filepath.Abs(name)
}
