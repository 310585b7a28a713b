package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// ErrNotAgent means that the server's response is not a valid agent response.
var ErrNotAgent = errors.New("the response is not from a yacron2 agent")

// ErrorBody is the JSON form of an error answer.
type ErrorBody struct {
	Error string `json:"error"`
	// Code identifies some errors for programs.
	Code string `json:"code,omitempty"`
}

// The values of ErrorBody.Code.
const (
	CodeRan        = "ran"          // the firing has run, or is running
	CodeMayHaveRun = "may_have_run" // it is not known whether the firing has run
	CodeAskVoter   = "ask_voter"    // the agent is a confined worker, and the request is about more than its host
	CodeLocalOnly  = "local_only"   // the agent has no tokens, and does not trust the client
	CodeChanged    = "changed"      // the request has the condition if_unchanged, and its subject has changed

	CodeUnconfirmed = "unconfirmed" // other nodes have not answered, so the request may or may not have taken effect
)

// Error is an unsuccessful response from an agent.
type Error struct {
	Method, Path string
	StatusCode   int
	Body         string // text of the answer, at most 64 KiB
}

// Error returns the request, the agent's message and the status code.
func (e *Error) Error() string {
	return fmt.Sprintf("%s %s: %s (%d)", e.Method, e.Path, e.Message(), e.StatusCode)
}

// Message returns the reason the agent gave, in one line.
func (e *Error) Message() string {
	text := strings.TrimSpace(e.Body)
	var body ErrorBody
	if json.Unmarshal([]byte(text), &body) == nil && body.Error != "" {
		text = body.Error
	}
	// The text form of the router's own errors repeats the status code.
	text = strings.TrimPrefix(text, fmt.Sprintf("%d: ", e.StatusCode))
	if text == "" {
		text = http.StatusText(e.StatusCode)
	}
	return strings.Join(strings.Fields(text), " ")
}

// CodeOf returns the ErrorBody.Code of the answer that err reports, "" if there is none.
func CodeOf(err error) string {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return ""
	}
	var body ErrorBody
	_ = json.Unmarshal([]byte(e.Body), &body) // plain text has no code
	return body.Code
}

// StatusOf returns the status code of the answer that err reports, 0 if err is not an
// *Error.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.StatusCode
	}
	return 0
}

// UnreachableError means that the connection to an address failed.
type UnreachableError struct {
	Address string
	Err     error
	// Began is set if the connection was lost after a streaming response had started.
	Began bool
}

// Error names the address and what went wrong there.
func (e *UnreachableError) Error() string {
	return fmt.Sprintf("cannot reach an agent at %s: %v", e.Address, e.Err)
}

// Unwrap returns the error of the connection.
func (e *UnreachableError) Unwrap() error { return e.Err }
