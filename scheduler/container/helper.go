package container

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	helperFlag = "-container-helper"
	ownProgram = "/proc/self/exe" // also valid after the file was replaced

	// jobPrefix is put before the names of the job's variables in the helper's environment, so that they do not affect the helper.
	jobPrefix = "YACRON2_IN_CONTAINER_"

	// startWait is how long a run waits for its engine and its container.
	startWait  = time.Minute
	startPause = 250 * time.Millisecond

	// endWait is how long an engine may take to report the result of work that has ended.
	endWait = 5 * time.Second

	// exitNoResult is the exit code of a helper that has not seen the work's result. The agent ignores all its exit codes.
	exitNoResult = 125
)

// Helper does the helper's work if args, without the program's name, are the helper's. A program that starts runs in
// containers calls it first, and exits with code if isHelper is true.
func Helper(args []string) (code int, isHelper bool) {
	if len(args) < 2 || args[0] != helperFlag {
		return 0, false
	}
	// SIGTERM only prevents a start. Afterwards, the helper copies what the work writes while the agent stops it.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	h := helper{argv: args[2:], env: JobVariables(os.Environ()), stdout: os.Stdout, stderr: os.Stderr}
	h.file = stateFile(args[1])
	err := h.carry(ctx)
	if err != nil && ctx.Err() == nil {
		_ = h.file.add(state{Refusal: orNoAnswer(err).Error()}) // Without this line, the run is recorded as lost.
	}
	if err != nil {
		return exitNoResult, true
	}
	return h.recordEnd(), true
}

// JobVariables returns the job's own variables from the environment of a helper.
func JobVariables(environ []string) (variables []string) {
	for _, pair := range environ {
		if pair, ok := strings.CutPrefix(pair, jobPrefix); ok {
			variables = append(variables, pair)
		}
	}
	return variables
}

// helper starts the work of one run, and copies its output.
type helper struct {
	work
	argv, env      []string
	stdout, stderr io.Writer
}

// carry starts the work, and returns when its output has ended. An error says why the work has not begun.
func (h *helper) carry(ctx context.Context) (err error) {
	if h.state, err = h.file.read(); err != nil {
		return err
	}
	if h.Request.Image == "" {
		return h.whenAvailable(ctx, h.execute)
	}
	if err := h.whenAvailable(ctx, h.reconnect); err != nil {
		return err
	}
	return h.runImage(ctx)
}

// unavailable wraps an error that a redeployment or a restart of the engine can cause.
type unavailable struct{ error }

// whenAvailable repeats a step for up to startWait, as long as its error is of the type unavailable.
func (h *helper) whenAvailable(ctx context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	reason := errNoAnswer
	for {
		err := step(ctx)
		cause, isUnavailable := errors.AsType[unavailable](err)
		if !isUnavailable {
			return err
		}
		if ctx.Err() == nil {
			reason = cause.error
			h.announce("waiting, because " + reason.Error())
		}
		if timing.Sleep(ctx, startPause) != nil {
			return fmt.Errorf("%w (the run has waited for a minute)", reason)
		}
	}
}

// announce stores what the helper is doing, for the record of a run that is ended before its work begins.
func (h *helper) announce(activity string) {
	if activity != h.Waiting {
		h.Waiting = activity
		_ = h.file.add(state{Waiting: activity}) // It is only an explanation.
	}
}

func (h *helper) reconnect(ctx context.Context) (err error) {
	if h.engine != nil {
		h.engine.Close()
	}
	if h.engine, err = connectDefault(ctx); err != nil {
		return unavailable{err}
	}
	return nil
}

// begin stores how to find the work. The work may begin only after that has succeeded. e is nil for a run with an image.
func (h *helper) begin(e *execution) error {
	host := h.engine.DaemonHost()
	err := h.file.add(state{Host: host, Begun: true, Exec: e})
	survivesThisMachine := !strings.HasPrefix(host, "unix://")
	if err == nil && survivesThisMachine {
		err = h.file.sync()
	}
	if err != nil {
		return fmt.Errorf("the start cannot be recorded: %w", err)
	}
	h.Begun, h.Exec = true, e
	return nil
}

// recordEnd stores the result, because the engine may have forgotten it by the time that an agent asks. It returns the
// helper's exit code.
func (h *helper) recordEnd() int {
	ctx, cancel := context.WithTimeout(context.Background(), endWait)
	defer cancel()
	for pause := pollMin; ; pause = min(2*pause, pollMax) {
		r, err := h.observe(ctx, true)
		if err != nil {
			return exitNoResult
		}
		if r != nil {
			r.WholeOutput = true
			_ = h.file.add(state{Result: r}) // The agent would ask the engine again.
			if r.Code == run.ExitUnknown {
				return exitNoResult
			}
			return r.Code
		}
		if timing.Sleep(ctx, pause) != nil {
			return exitNoResult
		}
	}
}

// work gives the helper and the agent access to what the engine does for one run.
type work struct {
	state
	file   stateFile
	engine *client.Client
}

// observe returns how the first process of the work has ended, or nil if it has not ended. justEnded is set if the caller has
// just seen the end of the output.
func (w *work) observe(ctx context.Context, justEnded bool) (*result, error) {
	if w.Exec != nil {
		return w.observeExec(ctx, justEnded)
	}
	return w.observeContainer(ctx)
}
