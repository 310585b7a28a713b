package container

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/run"
)

// The engines cannot signal a command in a running container, so a second command does that.

// signalName is the name of a signal without SIG.
type signalName string

const (
	noSignal signalName = "0"
	sigTerm  signalName = "TERM"
	sigKill  signalName = "KILL"
)

// searchScript signals and lists the processes of a run. As on the host, these are the members of its sessions and their
// descendants. Processes that have inherited the run's ID count too. The script needs no program other than the shell.
//
// The arguments are the ID's variable, the signal, the start of the run's first process, and the known sessions as PID:START.
// A session does not count if a different process has got its ID, and nothing counts if the container has restarted.
const searchScript = `exec 2>/dev/null
variable=$1 signal=$2 oldest=$3 members=' ' sessions=' '
shift 3
describe() {
	read -r line <"/proc/$1/stat" || return
	set -- ${line##*) }
	state=$1 parent=$2 session=$4 started=${20}
}
belongs() {
	[ "$1" != 1 ] && [ "$state" != Z ] && [ "$started" -ge "$oldest" ] || return
	case $sessions in *" $session:"*) return 0; esac
	case $members in *" $parent "*) return 0; esac
	while read -r line || [ -n "$line" ]; do
		case $line in *"$variable"*) return 0; esac
	done <"/proc/$1/environ"
	return 1
}
for known; do
	if ! describe "${known%:*}" || [ "$started" = "${known#*:}" ]; then sessions="$sessions$known "; fi
done
passes='1 2 3'
if describe 1 && [ "$started" -gt "$oldest" ]; then passes=; fi
for pass in $passes; do
	for pid in /proc/[0-9]*; do
		pid=${pid#/proc/}
		case $members in *" $pid "*) continue; esac
		describe $pid && belongs $pid || continue
		members="$members$pid "
		case $sessions in *" $pid:"*) continue; esac
		[ $session != $pid ] || sessions="$sessions$pid:$started "
	done
done
kill -$signal $members
[ $signal != TERM ] || kill -CONT $members
echo "yacron2-found$members/$sessions"`

var foundLine = lazyregexp.New(`yacron2-found([\d ]*)/([\d: ]*)\n`)

// processes is the result of searchScript.
type processes struct{ pids, sessions []string }

func (p processes) has(pid string) bool { return slices.Contains(p.pids, pid) }

// search runs searchScript. sessions come from the previous search, because a process may have lost its parent since then.
func (w *work) search(ctx context.Context, sig signalName, sessions []string) (processes, error) {
	e := w.Exec
	if sessions == nil {
		sessions = []string{e.PID + ":" + e.Ticks}
	}
	argv := []string{systemShell, "-c", searchScript, scriptName, run.IDVariable + "=" + w.Request.RunID, string(sig), e.Ticks}
	output, err := w.outputOf(ctx, e.Container, append(argv, sessions...))
	if err != nil {
		return processes{}, err
	}
	match := foundLine().FindStringSubmatch(output)
	if match == nil {
		return processes{}, fmt.Errorf("the processes in the container cannot be listed: %q", clip.Text(output, maxMessage, "…"))
	}
	return processes{pids: strings.Fields(match[1]), sessions: strings.Fields(match[2])}, nil
}

// outputOf runs a short command in a container. It uses the job's user, because even root may not read the variables of a
// different user's processes there.
func (w *work) outputOf(ctx context.Context, id string, argv []string) (string, error) {
	options := client.ExecCreateOptions{Cmd: argv, User: w.Request.User, WorkingDir: "/", AttachStdout: true, AttachStderr: true}
	created, err := w.engine.ExecCreate(ctx, id, options)
	if err != nil {
		return "", err
	}
	stream, err := w.engine.ExecAttach(ctx, created.ID, client.ExecAttachOptions{})
	if err != nil {
		return "", err
	}
	defer stream.Close()
	defer context.AfterFunc(ctx, stream.Close)()
	var output bytes.Buffer
	_, err = stdcopy.StdCopy(&output, &output, stream.Reader)
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	return output.String(), err
}

// signalExec signals the processes of a command in a running container, and returns the processes that it has found.
func (w *work) signalExec(ctx context.Context, sig signalName, sessions []string) (processes, error) {
	if stopped, err := w.hasStopped(ctx, w.Exec); stopped || err != nil {
		return processes{}, err
	}
	return w.search(ctx, sig, sessions)
}

// signalContainer signals the run's own container. The engine would send SIGTERM only to a shell, and not to the shell's commands.
func (w *work) signalContainer(ctx context.Context, sig signalName) error {
	if shell := w.Request.Supervisor; shell != "" && sig == sigTerm {
		output, err := w.outputOf(ctx, w.containerName(), []string{shell, "-c", "kill -TERM -1 && kill -CONT -1"})
		if err == nil && output == "" {
			return nil
		}
	}
	_, err := w.engine.ContainerKill(ctx, w.containerName(), client.ContainerKillOptions{Signal: string(sig)})
	return err
}
