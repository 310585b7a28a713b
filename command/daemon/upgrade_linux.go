package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/version"
)

// upgradeSignal makes the agent execute its binary again.
var upgradeSignal os.Signal = syscall.SIGUSR2

// The variables that an agent sets for its successor.
const (
	envHandover = "YACRON2_HANDOVER_FD"      // descriptor of the state
	envBinary   = "YACRON2_HANDOVER_BINARY"  // see agentProcess.binary
	envSignals  = "YACRON2_HANDOVER_SIGNALS" // numbers of the signals that arrived during the upgrade
)

// checkLimit is how long the new binary may take to read the configuration.
const checkLimit = 20 * time.Second

// runningStatus is the status for systemd. The package's postinst looks for the name of the signal in it.
var runningStatus = "version " + version.Version + "; SIGUSR2 upgrades in place"

// restartSignal returns the signal by which the service manager asks for a restart, or nil. Only SIGINT
// is possible: an older agent that receives it stops cleanly too.
func restartSignal() os.Signal {
	if os.Getenv("YACRON2_RESTART_SIGNAL") == "SIGINT" {
		return syscall.SIGINT
	}
	return nil
}

// inherit returns the state of the agent that executed this one, or nil. It removes that agent's
// variables, so that jobs do not see them.
func (p *agentProcess) inherit() io.ReadCloser {
	take := func(name string) string {
		defer os.Unsetenv(name)
		return os.Getenv(name)
	}
	if p.binary = take(envBinary); p.binary == "" {
		p.binary = ownBinary()
	}
	for word := range strings.FieldsSeq(take(envSignals)) {
		if n, err := strconv.Atoi(word); err == nil && len(p.signals) < cap(p.signals)/2 {
			p.signals <- syscall.Signal(n)
		}
	}
	fd, err := strconv.ParseUint(take(envHandover), 10, 31)
	if err != nil {
		return nil
	}
	syscall.CloseOnExec(int(fd))
	return os.NewFile(uintptr(fd), "handover")
}

// ownBinary returns the path under which this program was started. It may be a link, which an upgrade changes.
func ownBinary() string {
	resolved, _ := os.Executable()
	if path, err := exec.LookPath(os.Args[0]); err == nil {
		named, _ := os.Stat(path)
		if own, _ := os.Stat(resolved); os.SameFile(named, own) {
			return path
		}
	}
	return resolved
}

// Upgrade replaces this process with the binary that is installed now. It returns nil if it has refused and
// the agent keeps running, and an error if the agent has stopped.
func (p *agentProcess) Upgrade(ctx context.Context) error {
	p.Logger().Info("upgrading in place", "binary", p.binary)
	p.systemd.status("upgrading")
	p.AwaitReports()
	state, err := p.prepareUpgrade(ctx)
	if err != nil {
		p.Logger().Error("upgrade refused: this agent keeps running", "binary", p.binary, "error", err)
		reason, _, _ := strings.Cut(err.Error(), "\n")
		p.systemd.status(runningStatus + "; upgrade refused: " + reason)
		return nil
	}
	defer state.Close()
	if err := p.HandOver(ctx, state); err != nil {
		return fmt.Errorf("upgrade: %w", err)
	}
	_, err = state.Seek(0, io.SeekStart)
	if _, failure := unix.FcntlInt(state.Fd(), unix.F_SETFD, 0); err != nil || failure != nil {
		return fmt.Errorf("upgrade: %w", errors.Join(err, failure))
	}
	// These signals would kill the next agent before it has installed its handlers. Ignoring SIGHUP is safe, because
	// the next agent reads the configuration anyway.
	signal.Ignore(syscall.SIGHUP, syscall.SIGUSR2)
	signal.Stop(p.signals)
	var pending []string
	for len(p.signals) > 0 {
		pending = append(pending, fmt.Sprintf("%d", <-p.signals))
	}
	env := append(os.Environ(), fmt.Sprint(envHandover, "=", state.Fd()), envBinary+"="+p.binary, envSignals+"="+strings.Join(pending, " "))
	err = syscall.Exec(p.binary, os.Args, env) //nolint:gosec // this program
	p.warn("upgrade: cannot execute %s: %v; continuing with the old binary", p.binary, err)
	return fmt.Errorf("upgrade: %w", syscall.Exec("/proc/self/exe", os.Args, env)) //nolint:gosec // this program
}

// prepareUpgrade does what can fail while the agent still runs. It returns a file for the state.
func (p *agentProcess) prepareUpgrade(ctx context.Context) (*os.File, error) {
	if err := p.CheckCluster(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	o := p.options
	args := []string{"agent", "-check-handover=" + strconv.Itoa(agent.HandoverFormat), "-dev=" + strconv.FormatBool(o.Dev),
		"-data-dir=" + p.DataDir(), "-node-name=" + o.NodeName, "-log-level=" + o.LogLevel, "-log-format=" + o.LogFormat}
	for _, dir := range o.ConfigDirs {
		args = append(args, "-config-dir="+dir)
	}
	for _, file := range o.ConfigFiles {
		args = append(args, "-config-file="+file)
	}
	check := exec.CommandContext(ctx, p.binary, args...) //nolint:gosec // this program
	check.WaitDelay = time.Second
	out, err := check.CombinedOutput()
	switch text := strings.TrimSpace(string(out)); {
	case check.ProcessState.ExitCode() == base.ExitMisuse:
		return nil, errors.New("the new version cannot take over from the running version: restart the agent instead")
	case err != nil && text != "":
		return nil, errors.New(text)
	case err != nil:
		return nil, err
	case !strings.HasSuffix(text, checkPassed):
		return nil, errors.New("that program is not yacron2")
	}
	fd, err := unix.MemfdCreate("yacron2-handover", unix.MFD_CLOEXEC)
	if err == nil {
		return os.NewFile(uintptr(fd), "handover"), nil
	}
	file, err := os.CreateTemp("", "yacron2-handover-") // before Linux 3.17, or under seccomp
	if err == nil {
		_ = os.Remove(file.Name())
	}
	return file, err
}
