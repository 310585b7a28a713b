package config

import (
	"crypto/sha256"
	"encoding/hex"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
)

// named returns the jobs with names that no other job has: FILE:PROGRAM, and where several jobs
// would be called so also a checksum of the command. Neither line numbers nor schedules are part
// of a name, so that it survives most edits.
func (m *machineCrontabs) named(others []*scheduler.Job) []machineJob {
	taken := make(map[string]int, len(others)+len(m.jobs))
	for _, j := range others {
		taken[j.Name]++
	}
	names := make([]string, len(m.jobs))
	for i, j := range m.jobs {
		names[i] = filepath.Base(j.raw.node.src.path) + ":" + programOf(j.job.Command.Line)
		taken[names[i]]++
	}
	for i, j := range m.jobs {
		name := names[i]
		if taken[name] > 1 {
			sum := sha256.Sum256([]byte(name + "\x00" + j.job.Command.Line))
			name += "-" + hex.EncodeToString(sum[:4])
			first := name
			for n := 2; taken[name] > 0; n++ { // the same command at several times
				name = first + "-" + strconv.Itoa(n)
			}
			taken[name]++
		}
		j.job.Name = name
	}
	return m.jobs
}

var (
	// commandEnd matches what separates the commands of a line for a shell.
	commandEnd = lazyRegexp(`[;&|(){}\n]+`)
	// plainProgram matches the names of programs that are shown. What else stands at
	// the beginning of a command may be a secret.
	plainProgram = lazyRegexp(`^[A-Za-z0-9_./][A-Za-z0-9_.+/-]{0,63}$`)
	// preparation matches commands that come before the one that a line is there for,
	// and keyword those words before a command.
	preparation = lazyRegexp(`^(?:\[|\[\[|:|\.|cd|command|export|set|sleep|test|true|ulimit|umask|which)$`)
	keyword     = lazyRegexp(`^(?:!|if|then|else|exec|nice|ionice|nohup|time|[A-Za-z_][A-Za-z0-9_]*=.*|-.*|[0-9]+)$`)
)

// programOf returns the name of the program that a command is probably there for.
func programOf(command string) string {
	command, _, _ = strings.Cut(command, `"`) // nothing is looked for in quoted text
	command, _, _ = strings.Cut(command, `'`)
	for _, part := range commandEnd().Split(command, -1) {
		words := strings.Fields(part)
		for _, word := range words {
			if keyword().MatchString(word) {
				continue
			}
			if filepath.Base(word) == "run-parts" {
				word = words[len(words)-1] // the folder says more, such as cron.daily
			}
			if plainProgram().MatchString(word) && !preparation().MatchString(word) {
				return filepath.Base(word)
			}
			break
		}
	}
	return "job"
}
