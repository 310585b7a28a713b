package base

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strconv"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// The exit codes of commands.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitMisuse = 2
	ExitNo     = 2 // the answer to a question is no
)

// ExitCode is the error of a command that has already printed its result. It may be ExitOK.
type ExitCode int

// Error names the code. Report does not print this text.
func (c ExitCode) Error() string { return "exit code " + strconv.Itoa(int(c)) }

// Failure is an error with an exit code and hints.
type Failure struct {
	Code  int
	Text  string
	Hints []string
}

// Error returns the text without the hints.
func (f *Failure) Error() string { return f.Text }

// Failf returns an error with the exit code ExitFailed.
func Failf(format string, args ...any) *Failure {
	return &Failure{Code: ExitFailed, Text: fmt.Sprintf(format, args...)}
}

// Usagef returns a usage error. Its default hint refers to the command's help.
func Usagef(format string, args ...any) *Failure {
	return &Failure{Code: ExitMisuse, Text: fmt.Sprintf(format, args...)}
}

// WithHint adds a hint, and returns f.
func (f *Failure) WithHint(format string, args ...any) *Failure {
	f.Hints = append(f.Hints, fmt.Sprintf(format, args...))
	return f
}

// Report prints an error, which may be nil, and returns its exit code.
func (c *Command) Report(err error) int {
	if code, ok := errors.AsType[ExitCode](err); ok || err == nil {
		return int(code)
	}
	if diags, ok := errors.AsType[config.Diagnostics](err); ok {
		_ = diags.Errors().Render(c.Stderr)
		err = Failf("the configuration is not valid: %s", render.Count(len(diags.Errors()), "error"))
	}
	f := c.Explain(err)
	c.Errorf("%s", f.Text)
	for _, hint := range f.Hints {
		c.Hintf("%s", hint)
	}
	switch {
	case f.Code != ExitMisuse || len(f.Hints) > 0:
	case c.Name == "":
		c.Hintf("yacron2 help all lists the commands")
	default:
		c.Hintf("yacron2 %s -help lists the options", c.Name)
	}
	if c.misuseFails {
		return ExitFailed
	}
	return f.Code
}

// Explain adds hints to errors with a known cause.
func (c *Command) Explain(err error) *Failure {
	if explained, ok := errors.AsType[*Failure](err); ok {
		return explained
	}
	unreachable, _ := errors.AsType[*api.UnreachableError](err)
	untrusted, _ := errors.AsType[*tls.CertificateVerificationError](err)
	response, _ := errors.AsType[*api.Error](err)
	switch {
	case unreachable != nil && untrusted != nil:
		return Failf("cannot verify the certificate of %s: %v", unreachable.Address, untrusted.Err).
			WithHint("set -ca-file or %s to the CA that issued it", EnvCAFile)
	case unreachable != nil && errors.Is(unreachable.Err, fs.ErrPermission):
		return Failf("%s: permission denied", unreachable.Address).
			WithHint("try sudo: only root and the agent's account may open a private socket, and web.socketMode decides for a socket in web.listen")
	case unreachable != nil:
		return c.explainUnreachable(unreachable)
	case errors.Is(err, ErrNotEnded):
		return Failf("%v", err).WithHint("the cancellation continues, and kills the run after its killTimeout: %s shows the run", shell.Command("why", c.Job))
	case errors.Is(err, api.ErrNotAgent):
		return Failf("%v", err).WithHint("set -address or %s to a yacron2 agent", EnvAddress)
	case response == nil:
		return Failf("%v", err)
	case api.CodeOf(err) == api.CodeLocalOnly:
		return Failf("%s", response.Message()).WithHint("on the agent's machine, try sudo, or set -address to a unix socket in web.listen")
	case response.StatusCode == http.StatusUnauthorized && c.Token == "":
		return Failf("the agent requires a token").
			WithHint("set %s or -token; root does not need a token if web.listen includes unix://%s", EnvToken, PackageSocket)
	case response.StatusCode == http.StatusUnauthorized:
		return Failf("the agent does not accept this token").WithHint("check %s or -token", EnvToken)
	case response.StatusCode == http.StatusNotFound && c.Job != "":
		return c.UnknownJob(context.Background())
	}
	return Failf("request failed: %s", response.Message())
}

// explainUnreachable says where else the agent may be.
func (c *Command) explainUnreachable(unreachable *api.UnreachableError) *Failure {
	f := Failf("%v", unreachable).WithHint("is it running? set -address or %s if the agent has web.listen, or runs under a different account", EnvAddress)
	for _, other := range c.OtherAgents() {
		f = f.WithHint("this agent is running: %s", other)
	}
	if c.Address == "" && c.Account.Socket != "" && len(c.local.all) == 0 {
		return f.WithHint("no agent of this account answers on %s either; an agent that cannot create a socket says why in its log", c.Account.Socket)
	}
	return f
}

// IfNotFound returns explained in place of a 404, and otherwise err, which may be nil.
func IfNotFound(err error, explained *Failure) error {
	if api.StatusOf(err) == http.StatusNotFound {
		return explained
	}
	return err
}

// QueryError turns the answer to a query with invalid options into a usage error.
func QueryError(err error) error {
	if refused, ok := errors.AsType[*api.Error](err); ok && refused.StatusCode == http.StatusBadRequest {
		return Usagef("%s", refused.Message())
	}
	return err
}

// FailedIf returns ExitFailed as an error if failed is true.
func FailedIf(failed bool) error {
	if failed {
		return ExitCode(ExitFailed)
	}
	return nil
}

// ErrNotEnded means that a cancelled run is not known to have ended.
var ErrNotEnded = errors.New("the run has not ended yet")

// ExitInterrupted is what shells report for a command that Ctrl-C has ended.
const ExitInterrupted = 130

// CodeOfFailedRun returns the exit code of a command whose run has failed. The run's own code may be nil.
func CodeOfFailedRun(own *int) int {
	if own != nil && *own > 0 {
		return *own
	}
	return ExitFailed
}
