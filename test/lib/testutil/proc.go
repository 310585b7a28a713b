package testutil

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"testing"
)

// ProcStat returns the fields of /proc/PID/stat after the command name: state, parent, process
// group and so on. It returns nil if there is no such process or no /proc.
func ProcStat(pid int) []string {
	data, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return nil
	}
	return strings.Fields(string(data[bytes.LastIndexByte(data, ')')+1:]))
}

// Zombies counts the children of a process that have exited and were not reaped. It needs Linux.
func Zombies(tb testing.TB, parent int) (n int) {
	tb.Helper()
	entries, err := os.ReadDir("/proc")
	if err != nil {
		tb.Fatal(err)
	}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if f := ProcStat(pid); len(f) > 1 && f[0] == "Z" && f[1] == strconv.Itoa(parent) {
			n++
		}
	}
	return n
}
