package command

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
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
func (m *Meta) report(err error) int {
	if code, ok := errors.AsType[exitCode](err); ok || err == nil {
		return int(code)
	}
	if diags, ok := errors.AsType[config.Diagnostics](err); ok {
		_ = diags.Errors().Render(m.Stderr)
		err = failf("the configuration is not valid: %s", count(len(diags.Errors()), "error"))
	}
	f := m.explain(err)
	m.errorf("%s", f.text)
	for _, hint := range f.hints {
		m.hintf("%s", hint)
	}
	switch {
	case f.code != exitMisuse || len(f.hints) > 0:
	case m.name == "":
		m.hintf("yacron2 -help lists the commands")
	default:
		m.hintf("yacron2 %s -help lists the options", m.name)
	}
	return f.code
}

// explain adds hints to errors with a known cause.
func (m *Meta) explain(err error) *failure {
	var (
		explained   *failure
		unreachable *api.UnreachableError
		untrusted   *tls.CertificateVerificationError
		response    *api.Error
	)
	switch {
	case errors.As(err, &explained):
		return explained
	case errors.As(err, &untrusted) && errors.As(err, &unreachable):
		return failf("cannot verify the certificate of %s: %v", unreachable.Address, untrusted.Err).
			withHint("set -ca-file or %s to the CA that issued it", envCAFile)
	case errors.As(err, &unreachable) && errors.Is(unreachable.Err, fs.ErrPermission):
		return failf("%s: permission denied", unreachable.Address).withHint("only the agent's account and group may open its socket: try sudo")
	case errors.As(err, &unreachable):
		return failf("%v", unreachable).withHint("is it running? set -address or %s if it is elsewhere; an agent without web.listen has no API", envAddress)
	case errors.Is(err, api.ErrNotAgent):
		return failf("%v", err).withHint("set -address or %s to a yacron2 agent", envAddress)
	case !errors.As(err, &response):
		return failf("%v", err)
	case response.StatusCode == http.StatusUnauthorized && m.token == "":
		return failf("the agent requires a token").withHint("set %s or -token", envToken)
	case response.StatusCode == http.StatusUnauthorized:
		return failf("the agent does not accept this token").withHint("check %s or -token", envToken)
	case response.StatusCode == http.StatusNotFound && len(m.args) > 0: // commands with a client take only job names
		jobs, _ := m.client.Jobs(context.Background()) // only for the suggestion
		return failf("the agent has no job %q%s", m.args[0], didYouMean(m.args[0], jobNames(jobs))).withHint("yacron2 job list shows all jobs")
	}
	return failf("request failed: %s", response.Message())
}

// orTooOld explains a 404 for a job that exists: the agent does not have the route for the action.
func (m *Meta) orTooOld(ctx context.Context, err error, action string) error {
	if api.StatusOf(err) == http.StatusNotFound {
		if jobs, _ := m.client.Jobs(ctx); slices.Contains(jobNames(jobs), m.args[0]) {
			return failf("the agent is too old to %s", action)
		}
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
