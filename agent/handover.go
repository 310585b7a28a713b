package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// HandoverFormat is the version of the JSON state that an agent passes to its successor. Adding a field that
// may be ignored does not change it.
const HandoverFormat = 1

const (
	// reportsWait is how long AwaitReports waits.
	reportsWait = 3 * time.Second
	// restartWait is how long Leave waits for jobs. The wait lets short jobs finish, because their exit codes
	// would otherwise be lost.
	restartWait = 300 * time.Millisecond
	// stepLimit is how long each component may wait for peers, clients or receivers during a handover.
	stepLimit = 250 * time.Millisecond
	// handoverAge is how long the state file that Leave writes stays valid.
	handoverAge = time.Minute
)

// handover is what an agent passes to the next one.
type handover struct {
	Format    int                 `json:"format"`
	Written   time.Time           `json:"written"`
	DataDir   string              `json:"data_dir,omitempty"`
	Scheduler *scheduler.Handover `json:"scheduler"`
	History   *history.Dump       `json:"history,omitempty"` // nil with a data directory

	path string // of the file that Leave has written; "" for an upgrade in place
}

// CheckCluster reloads the configuration if it has changed, and returns why its cluster section was refused,
// or nil. [Check] cannot detect all such errors, because only the running agent holds the ports and the newest
// member list.
func (a *Agent) CheckCluster(ctx context.Context) error {
	a.reloadIfChanged(ctx, true)
	if err := a.loaded.Load().Failure; errors.Is(err, errCluster) || errors.Is(err, errOthersRun) {
		return err
	}
	return nil
}

// Logger returns the log of the agent.
func (a *Agent) Logger() hclog.Logger { return a.log }

// DataDir returns the data directory in use; "" if there is none.
func (a *Agent) DataDir() string { return a.dataInUse }

// AwaitReports waits up to three seconds for a moment without pending reports. A handover interrupts
// deliveries, and the next agent repeats them.
func (a *Agent) AwaitReports() {
	for until := time.Now().Add(reportsWait); a.reports.Reporter.Pending() > 0 && time.Now().Before(until); {
		<-time.After(10 * time.Millisecond)
	}
}

// HandOver stops a started agent without waiting for its jobs, and writes its state to w. The caller must then
// execute a program that passes this state to New as Options.Handover. The new program inherits the pipes of
// the jobs.
func (a *Agent) HandOver(ctx context.Context, w io.Writer) error {
	h, err := a.suspend(ctx, 0)
	if err != nil {
		return err
	}
	for _, p := range h.Scheduler.Processes() {
		p.Inherit(true)
	}
	return json.NewEncoder(w).Encode(h)
}

// Leave stops a started agent without waiting for long jobs, and stores its state for an agent that starts
// within a minute. If there is neither a data directory nor a systemd runtime directory, Leave behaves like
// Stop.
func (a *Agent) Leave(ctx context.Context) error {
	path := handoverPath(a.dataInUse)
	if path == "" {
		return a.Stop(ctx)
	}
	a.AwaitReports()
	h, err := a.suspend(ctx, restartWait)
	if err != nil {
		return err
	}
	for _, p := range h.Scheduler.Processes() {
		p.Release()
	}
	h.Scheduler.Booted = false // @reboot jobs run at each start
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return pki.WriteFile(path, text, 0o600)
}

// handoverPath returns where Leave stores the state; "" if there is no place.
func handoverPath(dataDir string) string {
	if dataDir == "" {
		dataDir, _, _ = strings.Cut(os.Getenv("RUNTIME_DIRECTORY"), ":")
	}
	if dataDir == "" {
		return ""
	}
	return filepath.Join(dataDir, "handover.json")
}

// suspend is like Stop, but detaches the jobs that are still running after the given wait.
func (a *Agent) suspend(ctx context.Context, wait time.Duration) (h *handover, err error) {
	err = scheduler.ErrStopping
	a.stopping.Do(func() {
		a.change.Lock()
		a.stopped = true
		a.change.Unlock()
		a.quiescing.Store(true)
		a.handingOver = true
		a.orders.Suspend()
		if b := a.coordination.running(); b != nil {
			b.PrepareHandover()
		}
		a.dispatcher.Suspend(ctx)
		a.log.Info("handing over to the next agent")
		failed := limited(stepLimit, a.coordination.Resign)(ctx)
		_ = limited(wait, a.dispatcher.Drain)(ctx)
		h = &handover{Format: HandoverFormat, DataDir: a.dataInUse, Scheduler: a.dispatcher.HandOver()}
		for _, step := range slices.Backward(a.down) {
			failed = errors.Join(failed, limited(stepLimit, step)(ctx))
		}
		if failed != nil { // the jobs must be handed over regardless
			a.log.Warn("some components did not stop cleanly", "error", failed)
		}
		h.Written = time.Now()
		h.History, err = a.history.Dump()
		a.log.Info("stopped", "runs_handed_over", len(h.Scheduler.Runs))
		a.logs.Close()
	})
	return h, err
}

func decodeHandover(r io.Reader) (*handover, error) {
	h := new(handover)
	if err := json.NewDecoder(r).Decode(h); err != nil {
		return nil, err
	}
	if h.Format != HandoverFormat || h.Scheduler == nil {
		return nil, fmt.Errorf("format %d is not supported by this version", h.Format)
	}
	return h, nil
}

// inherit reads the state that HandOver has written; nil without a reader.
func inherit(r io.Reader) (*handover, error) {
	if r == nil {
		return nil, nil
	}
	h, err := decodeHandover(r)
	if err != nil {
		return nil, fmt.Errorf("state of the previous agent: %w", err)
	}
	for _, p := range h.Scheduler.Processes() {
		p.Inherit(false)
	}
	return h, nil
}

// leftBehind reads the state that Leave has stored; nil if there is none that is valid.
func leftBehind(log hclog.Logger, dataDir string) *handover {
	f, err := os.Open(handoverPath(dataDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var h *handover
	if err == nil {
		defer f.Close()
		h, err = decodeHandover(f)
	}
	switch {
	case err != nil:
		log.Warn("cannot read the state of the previous agent", "error", err)
	case time.Since(h.Written).Abs() < handoverAge && (dataDir == "") == (h.History != nil):
		h.path = f.Name()
		return h
	}
	return nil
}

// hasHistory reports whether the previous agent ran in memory, and has passed on its history. h may be nil.
func (h *handover) hasHistory() bool { return h != nil && h.History != nil }

// runIDs returns the IDs of the runs whose processes are handed over. h may be nil.
func (h *handover) runIDs() map[string]bool {
	ids := make(map[string]bool)
	if h != nil {
		for _, r := range h.Scheduler.Runs {
			ids[r.Record.ID] = r.Process != nil
		}
	}
	return ids
}

// takeOver continues the runs of the previous agent.
func (a *Agent) takeOver() error {
	h := a.previous
	a.previous = nil
	if a.opts.Handover == nil {
		path := handoverPath(a.dataInUse)
		if h != nil {
			path = h.path
		}
		// Remove the state file, because reading it twice would run firings twice.
		if err := os.Remove(path); err != nil && h != nil {
			return fmt.Errorf("state of the previous agent: %w", err)
		}
	}
	if h == nil {
		a.dispatcher.Resume(nil)
		return nil
	}
	a.log.Info("took over from the previous agent", "runs", len(h.Scheduler.Runs), "pause", time.Since(h.Scheduler.At).Round(time.Millisecond))
	a.dispatcher.Resume(h.Scheduler)
	return nil
}
