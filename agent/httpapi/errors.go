package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// statusError is an error response.
type statusError struct {
	status int
	text   string
	code   string // see api.ErrorBody
	// bare selects the form of routing and authentication errors: the configured headers are
	// omitted, and plain text starts with the status code.
	bare bool
}

func (e *statusError) Error() string { return e.text }

func badRequest(text string) error { return &statusError{status: http.StatusBadRequest, text: text} }

func conflict(text string) error { return &statusError{status: http.StatusConflict, text: text} }

func codedConflict(code, text string) error {
	return &statusError{status: http.StatusConflict, text: text, code: code}
}

func unavailable(text string) error {
	return &statusError{status: http.StatusServiceUnavailable, text: text}
}

// unconfirmed is unavailable for a request that may have taken effect.
func unconfirmed(text string) error {
	return &statusError{status: http.StatusServiceUnavailable, text: text, code: api.CodeUnconfirmed}
}

func bareError(status int, text string) error {
	return &statusError{status: status, text: text, bare: true}
}

// bareStatus returns a status with its standard text, such as "404: Not Found".
func bareStatus(status int) error { return bareError(status, http.StatusText(status)) }

var errNotFound = bareStatus(http.StatusNotFound)

// fail responds with an error, in JSON if the client asks for it. The default status is 500.
func (w response) fail(r *http.Request, err error) {
	e := &statusError{status: http.StatusInternalServerError, text: err.Error()}
	errors.As(err, &e)
	contentType, body := contentTypeText, []byte(e.text)
	if e.bare {
		body, w.extra = fmt.Appendf(nil, "%d: %s", e.status, e.text), nil
	}
	if wantsJSON(r) || e == errLocalOnly { // Commands need its code even if they ask for text or a stream.
		contentType = contentTypeJSON
		body, _ = api.Marshal(api.ErrorBody{Error: e.text, Code: e.code}) // a string always encodes
	}
	_ = w.send(e.status, contentType, body)
}

// quoteName puts a name into single quotes, or into double quotes if it has a single one and
// no double one.
func quoteName(name string) string {
	if strings.Contains(name, "'") && !strings.Contains(name, `"`) {
		return `"` + name + `"`
	}
	return "'" + name + "'"
}

// errorText returns the message of err, or "" for nil.
func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// jobError converts a scheduler error to its response. Other errors are returned unchanged.
func jobError(name string, err error) error {
	name = quoteName(name)
	switch parameter, invalid := errors.AsType[*jobspec.ParameterError](err); {
	case invalid:
		return badRequest(parameter.Reason)
	case errors.Is(err, scheduler.ErrUnknownJob):
		return errNotFound
	case errors.Is(err, scheduler.ErrDisabled):
		return conflict("job " + name + " is disabled")
	case errors.Is(err, scheduler.ErrNoFiring):
		return conflict("job " + name + " was not due at that time")
	case errors.Is(err, scheduler.ErrNoApproval), errors.Is(err, scheduler.ErrNotWaiting):
		return conflict(name + ": " + err.Error())
	case errors.Is(err, scheduler.ErrHalted):
		return conflict(name + ": " + err.Error())
	case errors.Is(err, scheduler.ErrChanged), errors.Is(err, scheduler.ErrRepairOutdated):
		return codedConflict(api.CodeChanged, name+": "+err.Error())
	case errors.Is(err, scheduler.ErrUnconfirmed):
		return unconfirmed(name + ": " + err.Error())
	case errors.Is(err, scheduler.ErrNoChain):
		return conflict("no chain begins with job " + name)
	case errors.Is(err, scheduler.ErrMayHaveRun):
		return codedConflict(api.CodeMayHaveRun, "it is not known whether that firing of job "+name+" ran; again=true or -again starts it anyway")
	case errors.Is(err, scheduler.ErrRan):
		return codedConflict(api.CodeRan, "that firing of job "+name+" has run, or another node is running it")
	case errors.Is(err, scheduler.ErrNotRunning):
		return conflict("job " + name + " is not running")
	case errors.Is(err, scheduler.ErrNoRetry):
		return conflict("no retry of job " + name + " is pending")
	case errors.Is(err, scheduler.ErrNotPaused):
		return conflict("job " + name + " is not paused")
	case errors.Is(err, scheduler.ErrPausedEverywhere):
		return conflict("job " + name + " is paused on all nodes: resume it on all of them, with scope=cluster or yacron2 resume")
	case errors.Is(err, scheduler.ErrStopping):
		return unavailable("the agent is stopping, and does not start any more jobs")
	}
	return err
}
