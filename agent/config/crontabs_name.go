package config

import (
	"crypto/sha256"
	"encoding/hex"
	"path/filepath"
	"strconv"
	"strings"
)

// addJobs adds the jobs to the configuration with unique names of the form FILE:PROGRAM, and a checksum
// of the command on collisions. Names omit line numbers and schedules, so they survive most edits.
func (m *machineCrontabs) addJobs() {
	taken, repeats := map[string]int{}, map[string]int{}
	for _, j := range m.cfg.Jobs {
		taken[j.Name]++
	}
	for _, j := range m.jobs {
		j.job.Name = filepath.Base(j.own.src.path) + ":" + programOf(j.job.Command.Line)
		taken[j.job.Name]++
	}
	for _, j := range m.jobs {
		name := j.job.Name
		if taken[name] > 1 {
			sum := sha256.Sum256([]byte(name + "\x00" + j.job.Command.Line))
			name += "-" + hex.EncodeToString(sum[:4])
			for first := name; taken[name] > 0; repeats[first]++ { // the same command at several times
				name = first + "-" + strconv.Itoa(repeats[first]+2)
			}
			taken[name]++
		}
		j.job.Name = name
		m.cfg.Jobs = append(m.cfg.Jobs, j.job)
	}
}

var (
	// commandEnd matches what separates the commands of a line for a shell.
	commandEnd = lazyRegexp(`[;&|(){}\n]+`)
	// plainProgram matches program names that are safe to show. Other words may be secrets.
	plainProgram = lazyRegexp(`^[A-Za-z0-9_./][A-Za-z0-9_.+/-]{0,63}$`)
	// preparation matches setup commands before the main one. keyword matches prefixes of a command.
	preparation = lazyRegexp(`^(?:\[|\[\[|:|\.|cd|command|export|set|sleep|test|true|ulimit|umask|which)$`)
	keyword     = lazyRegexp(`^(?:!|if|then|else|exec|nice|ionice|nohup|time|[A-Za-z_][A-Za-z0-9_]*=.*|-.*|[0-9]+)$`)
)

// programOf guesses the main program of a command line.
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
				word = words[len(words)-1] // the folder is more descriptive, such as cron.daily
			}
			if plainProgram().MatchString(word) && !preparation().MatchString(word) {
				return filepath.Base(word)
			}
			break
		}
	}
	return "job"
}
