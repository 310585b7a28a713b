package command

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
	"github.com/yacron2/yacron2/internal/shell"
)

// The exit codes of commands.
const (
	exitOK     = 0
	exitFailed = 1
	exitMisuse = 2
	exitNo     = 2 // the answer to a question is no
)

// exitCode is the error of a command that has already printed its result. It may be exitOK.
type exitCode int

func (c exitCode) Error() string { return "exit code " + strconv.Itoa(int(c)) }

// failure is an error with an exit code and hints.
type failure struct {
	code  int
	text  string
	hints []string
}

func (f *failure) Error() string { return f.text }

func failf(format string, args ...any) *failure {
	return &failure{code: exitFailed, text: fmt.Sprintf(format, args...)}
}

// usagef returns a usage error. Its default hint refers to the command's help.
func usagef(format string, args ...any) *failure {
	return &failure{code: exitMisuse, text: fmt.Sprintf(format, args...)}
}

func (f *failure) withHint(format string, args ...any) *failure {
	f.hints = append(f.hints, fmt.Sprintf(format, args...))
	return f
}

// report prints an error, which may be nil, and returns its exit code.
func (c *command) report(err error) int {
	if code, ok := errors.AsType[exitCode](err); ok || err == nil {
		return int(code)
	}
	if diags, ok := errors.AsType[config.Diagnostics](err); ok {
		_ = diags.Errors().Render(c.Stderr)
		err = failf("the configuration is not valid: %s", count(len(diags.Errors()), "error"))
	}
	f := c.explain(err)
	c.errorf("%s", f.text)
	for _, hint := range f.hints {
		c.hintf("%s", hint)
	}
	switch {
	case f.code != exitMisuse || len(f.hints) > 0:
	case c.name == "":
		c.hintf("yacron2 help all lists the commands")
	default:
		c.hintf("yacron2 %s -help lists the options", c.name)
	}
	if c.misuseFails {
		return exitFailed
	}
	return f.code
}

// explain adds hints to errors with a known cause.
func (c *command) explain(err error) *failure {
	if explained, ok := errors.AsType[*failure](err); ok {
		return explained
	}
	unreachable, _ := errors.AsType[*api.UnreachableError](err)
	untrusted, _ := errors.AsType[*tls.CertificateVerificationError](err)
	response, _ := errors.AsType[*api.Error](err)
	switch {
	case unreachable != nil && untrusted != nil:
		return failf("cannot verify the certificate of %s: %v", unreachable.Address, untrusted.Err).
			withHint("set -ca-file or %s to the CA that issued it", envCAFile)
	case unreachable != nil && errors.Is(unreachable.Err, fs.ErrPermission):
		return failf("%s: permission denied", unreachable.Address).
			withHint("try sudo: only root and the agent's account may open a private socket, and web.socketMode decides for a socket in web.listen")
	case unreachable != nil:
		return c.explainUnreachable(unreachable)
	case errors.Is(err, errNotEnded):
		return failf("%v", err).withHint("the cancellation continues, and kills the run after its killTimeout: %s shows the run", shell.Command("why", c.job))
	case errors.Is(err, api.ErrNotAgent):
		return failf("%v", err).withHint("set -address or %s to a yacron2 agent", envAddress)
	case response == nil:
		return failf("%v", err)
	case api.CodeOf(err) == api.CodeLocalOnly:
		return failf("%s", response.Message()).withHint("on the agent's machine, try sudo, or set -address to a unix socket in web.listen")
	case response.StatusCode == http.StatusUnauthorized && c.token == "":
		return failf("the agent requires a token").
			withHint("set %s or -token; root does not need a token if web.listen includes unix://%s", envToken, packageSocket)
	case response.StatusCode == http.StatusUnauthorized:
		return failf("the agent does not accept this token").withHint("check %s or -token", envToken)
	case response.StatusCode == http.StatusNotFound && c.job != "":
		return c.unknownJob(context.Background())
	}
	return failf("request failed: %s", response.Message())
}

// explainUnreachable says where else the agent may be.
func (c *command) explainUnreachable(unreachable *api.UnreachableError) *failure {
	f := failf("%v", unreachable).withHint("is it running? set -address or %s if the agent has web.listen, or runs under a different account", envAddress)
	for _, other := range c.otherAgents() {
		f = f.withHint("this agent is running: %s", other)
	}
	if c.address == "" && c.Account.Socket != "" && len(c.local.all) == 0 {
		return f.withHint("no agent of this account answers on %s either; an agent that cannot create a socket says why in its log", c.Account.Socket)
	}
	return f
}

// ifNotFound returns explained in place of a 404, and otherwise err, which may be nil.
func ifNotFound(err error, explained *failure) error {
	if api.StatusOf(err) == http.StatusNotFound {
		return explained
	}
	return err
}

// queryError turns the answer to a query with invalid options into a usage error.
func queryError(err error) error {
	if refused, ok := errors.AsType[*api.Error](err); ok && refused.StatusCode == http.StatusBadRequest {
		return usagef("%s", refused.Message())
	}
	return err
}

// failedIf returns exitFailed as an error if failed is true.
func failedIf(failed bool) error {
	if failed {
		return exitCode(exitFailed)
	}
	return nil
}

// errNotEnded means that a cancelled run is not known to have ended.
var errNotEnded = errors.New("the run has not ended yet")

// exitInterrupted is what shells report for a command that Ctrl-C has ended.
const exitInterrupted = 130

// codeOfFailedRun returns the exit code of a command whose run has failed. The run's own code may be nil.
func codeOfFailedRun(own *int) int {
	if own != nil && *own > 0 {
		return *own
	}
	return exitFailed
}
