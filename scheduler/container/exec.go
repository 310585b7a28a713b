package container

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/run"
)

// This file starts a command in a running container, and finds its result.

// execution identifies a command in a running container.
type execution struct {
	ID             string `json:"id"`
	Container      string `json:"container"`       // the container's ID
	ContainerStart string `json:"container_start"` // changes when the container restarts
	PID            string `json:"pid"`             // of the first process, within the container
	Ticks          string `json:"ticks"`           // when that process started, in clock ticks since the boot
}

// gateScript describes its process, waits for a line from the helper, and replaces itself with its arguments.
const gateScript = `read -r yacron2_line </proc/$$/stat || exit 126
echo "yacron2-ready $yacron2_line"
read -r yacron2_line || exit 125
exec "$@" </dev/null`

// readyLine matches the output of gateScript. The groups are the fields 1 and 22 of /proc/PID/stat.
var readyLine = lazyregexp.New(`yacron2-ready (\d+) .*\) (?:\S+ ){19}(\d+) .*\n`)

const (
	// exitKilled is the exit code that an engine reports after SIGKILL.
	exitKilled = 137
	// exitDisconnected is the exit code that Docker reports as soon as it cannot deliver the output, although the command continues.
	exitDisconnected = 126
	// stopLag is how long an engine may still show a container as running after its processes have died.
	stopLag = time.Second
	// lagPause is the pause between the questions to an engine that lags.
	lagPause = 100 * time.Millisecond
	// maxMessage limits a message of the container's runtime, in bytes.
	maxMessage = 500
)

// execute runs the command in the job's container, and returns when its output has ended. ctx only limits the start.
func (h *helper) execute(ctx context.Context) error {
	if err := h.reconnect(ctx); err != nil {
		return err
	}
	all, err := readCatalog(ctx, h.engine)
	if err != nil {
		return unavailable{err}
	}
	id, err := all.resolve(h.Request.Container)
	if errors.Is(err, errAmbiguous) {
		return err
	}
	if err != nil {
		return unavailable{err}
	}
	found, err := h.engine.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return unavailable{err}
	}

	e := &execution{Container: id, ContainerStart: found.Container.State.StartedAt}
	err = h.executeIn(ctx, e, withPathOf(found.Container.Config.Env, h.env))
	if err == nil {
		return nil
	}
	if stopped, stopErr := h.stopsWithin(ctx, e, stopLag); stopped || stopErr != nil {
		return unavailable{err}
	}
	return err
}

func (h *helper) executeIn(ctx context.Context, e *execution, env []string) error {
	created, err := h.engine.ExecCreate(ctx, e.Container, client.ExecCreateOptions{
		Cmd: append([]string{systemShell, "-c", gateScript, scriptName}, h.argv...),
		Env: env, User: h.Request.User, WorkingDir: h.Request.Dir,
		AttachStdin: true, AttachStdout: true, AttachStderr: true,
	})
	if err != nil {
		return err
	}
	stream, err := h.engine.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return err
	}
	defer stream.Close()
	keepStream := context.AfterFunc(ctx, stream.Close)
	g := gate{open: func(pid, ticks string) error {
		if !keepStream() {
			return ctx.Err()
		}
		e.ID, e.PID, e.Ticks = created.ID, pid, ticks
		if err := h.begin(e); err != nil {
			return err
		}
		_, err := io.WriteString(stream.Conn, "\n")
		return err
	}}
	_, err = stdcopy.StdCopy(gated{&g, h.stdout}, gated{&g, h.stderr}, stream.Reader)
	if h.Begun { // The engine knows the result, even if the stream has broken.
		return nil
	}
	return cmp.Or(err, g.failure(h.Request.Container))
}

// gate holds back the output of a command until gateScript is ready. Any earlier output explains why the script has not started.
type gate struct {
	open   func(pid, ticks string) error
	isOpen bool
	early  bytes.Buffer
}

// gated is a stream behind a gate.
type gated struct {
	*gate
	to io.Writer
}

func (g gated) Write(data []byte) (int, error) {
	if g.isOpen {
		return g.to.Write(data)
	}
	g.early.Write(data)
	match := readyLine().FindStringSubmatch(g.early.String())
	if match == nil {
		return len(data), nil
	}
	g.isOpen = true
	return len(data), g.open(match[1], match[2])
}

func (g *gate) failure(name string) error {
	message := cmp.Or(strings.Join(strings.Fields(g.early.String()), " "), "the engine gave no reason")
	return fmt.Errorf("%s cannot be started in the container %s: %s", systemShell, name, clip.Text(message, maxMessage, "…"))
}

// observeExec implements observe. Unless the helper has seen the command end, the engine may be wrong: Docker reports the end as
// soon as it cannot deliver the output, and Podman misses the end if its service has restarted. The container itself is then asked.
func (w *work) observeExec(ctx context.Context, justEnded bool) (*result, error) {
	code, isRunning, err := w.inspectExec(ctx)
	if err != nil {
		return nil, err
	}
	isOrdinary := code != run.ExitUnknown && code != exitDisconnected && code != exitKilled
	if justEnded && isOrdinary {
		return &result{Code: code, At: time.Now()}, nil
	}

	var lag time.Duration
	if code == exitKilled && !w.Signalled {
		lag = stopLag
	}
	stopped, err := w.stopsWithin(ctx, w.Exec, lag)
	switch {
	case err != nil:
		return nil, err
	case stopped && (code == exitKilled || justEnded && code == run.ExitUnknown):
		return w.stoppedResult(), nil
	case !stopped && isRunning && justEnded: // The engine learns of the end a moment later.
		return nil, nil
	case !stopped:
		if found, err := w.search(ctx, noSignal, nil); err != nil || found.has(w.Exec.PID) {
			return nil, err
		}
	}

	if isRunning { // The command may have ended since the first question.
		if code, err = w.awaitCode(ctx); err != nil {
			return nil, err
		}
	}
	if code == run.ExitUnknown || code == exitDisconnected && !justEnded {
		return &result{Code: run.ExitUnknown, At: time.Now(), Cause: "the container engine does not have the result"}, nil
	}
	return &result{Code: code, At: time.Now()}, nil
}

// inspectExec returns what the engine says about the command. code is run.ExitUnknown unless the engine has an exit code. The
// client would report 0 for a command that has not started, but the command is known to have started.
func (w *work) inspectExec(ctx context.Context) (code int, isRunning bool, err error) {
	found, err := w.engine.ExecInspect(ctx, w.Exec.ID, client.ExecInspectOptions{})
	if errdefs.IsNotFound(err) {
		return run.ExitUnknown, false, nil
	}
	if err != nil || found.Running || found.ExitCode < 0 {
		return run.ExitUnknown, found.Running, err
	}
	return found.ExitCode, false, nil
}

// awaitCode gives the engine up to endWait to notice the end of a command whose first process has gone.
func (w *work) awaitCode(ctx context.Context) (code int, err error) {
	for end := time.Now().Add(endWait); ; {
		code, isRunning, err := w.inspectExec(ctx)
		if !isRunning || err != nil || time.Now().After(end) {
			return code, err
		}
		if err := timing.Sleep(ctx, lagPause); err != nil {
			return code, err
		}
	}
}

func (w *work) stoppedResult() *result {
	return &result{Code: exitKilled, At: time.Now(), Cause: "the container " + w.Request.Container + " stopped during the run"}
}

// hasStopped reports whether the container has stopped since the command was started, which ends all its processes.
func (w *work) hasStopped(ctx context.Context, e *execution) (bool, error) {
	found, err := w.engine.ContainerInspect(ctx, e.Container, client.ContainerInspectOptions{})
	if errdefs.IsNotFound(err) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	s := found.Container.State
	return !hasProcesses(s) || s.StartedAt != e.ContainerStart, nil
}

// stopsWithin repeats hasStopped for a limited time.
func (w *work) stopsWithin(ctx context.Context, e *execution, limit time.Duration) (bool, error) {
	for end := time.Now().Add(limit); ; {
		stopped, err := w.hasStopped(ctx, e)
		if stopped || err != nil || !time.Now().Before(end) {
			return stopped, err
		}
		if err := timing.Sleep(ctx, lagPause); err != nil {
			return false, err
		}
	}
}
