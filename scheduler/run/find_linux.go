package run

import (
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Find returns the processes of runs by run ID, as far as they exist and their environment has IDVariable.
// It is for runs whose agent died before it recorded their Identity.
//
// Descendants inherit the variable. The first process is the oldest one that leads a session.
func Find() map[string]*Identity {
	found := make(map[string]*Identity)
	all, _ := procfs.AllProcs() // without /proc nothing is found
	for _, p := range all {
		if session, err := unix.Getsid(p.PID); err != nil || session != p.PID || isProtected(session) {
			continue
		}
		for _, pair := range environ(p.PID) {
			id, ok := strings.CutPrefix(pair, IDVariable+"=")
			if !ok {
				continue
			}
			stat, _ := readStat(p.PID) // it may have ended
			if stat.running && (found[id] == nil || stat.started < found[id].After) {
				found[id] = &Identity{PID: p.PID, Boot: bootID(), After: stat.started, Before: stat.started, Pipes: capturedPipes(p.PID)}
			}
		}
	}
	return found
}

// capturedPipes returns Identity.Pipes of a process. Only the pipes of newPipe are open for reading too. Any
// other pipe is the inherited output of the agent, or belongs to the job, and must not be read.
func capturedPipes(pid int) (inodes [2]uint64) {
	dir := liveProcDir(pid)
	for tag := range inodes {
		path := dir + "/fd/" + strconv.Itoa(1+tag)
		var file syscall.Stat_t
		link, err := os.Lstat(path) // the permissions of the link show how the file was opened
		if err == nil && link.Mode()&0o400 != 0 && syscall.Stat(path, &file) == nil &&
			file.Mode&syscall.S_IFMT == syscall.S_IFIFO && file.Ino != inodes[0] {
			inodes[tag] = file.Ino
		}
	}
	return inodes
}
