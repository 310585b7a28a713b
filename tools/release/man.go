package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"regexp"
	"strings"
	"time"
)

var (
	// listedCommand is a line of the overview: a command and what it does.
	listedCommand = regexp.MustCompile(`(?m)^  ([a-z]+(?: [a-z]+)*)  +\S`)
	// listedOption is a line of a help text that begins the description of an option.
	listedOption = regexp.MustCompile(`^  (-\S+)$`)
)

// manual asks the program for its help texts and returns them as a compressed page for man.
func manual(program, version string, date time.Time) ([]byte, error) {
	overview, err := output(nil, program, "help", "all")
	if err != nil {
		return nil, err
	}
	var b strings.Builder
	fmt.Fprintf(&b, ".TH YACRON2 1 %s %q\n", date.UTC().Format(time.DateOnly), "yacron2 "+version)
	b.WriteString(".nh\n.ad l\n") // options must not be hyphenated
	b.WriteString(".SH NAME\nyacron2 \\- cron agent, alone or as a cluster that runs each job once\n.SH SYNOPSIS\n" +
		".B yacron2\n.I COMMAND\n[options] [arguments]\n.SH COMMANDS\n")
	for _, m := range listedCommand.FindAllStringSubmatch(overview, -1) {
		text, err := output(nil, program, append(strings.Fields(m[1]), "-help")...)
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&b, ".SS %s\n", m[1])
		writeHelp(&b, text)
	}
	b.WriteString(`.SH FILES
.TP
.I /etc/yacron2.d
Default configuration directory, with YAML, HCL and crontab files.
.TP
.I /run/yacron2/api.sock
API socket of the packages. Without \-address and YACRON2_HTTP_ADDR, commands try it after the account's private socket.
.TP
.I ~/.local/state/yacron2
Default data directory and private socket of an ordinary account.
.TP
.I /tmp/yacron2-agents-UID
The running agents of an ordinary account, and their sockets. For root, this directory is in /run.
.TP
.I /var/lib/yacron2
Data directory of the packages: votes, history and pauses.
.SH SEE ALSO
.BR crontab (5),
.BR systemctl (1)
`)
	var page bytes.Buffer
	z, err := gzip.NewWriterLevel(&page, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	if _, err := z.Write([]byte(b.String())); err != nil {
		return nil, err
	}
	err = z.Close()
	return page.Bytes(), err
}

// writeHelp writes a help text as requests of man: indented lines as they are, options with
// their descriptions, the rest as paragraphs.
func writeHelp(b *strings.Builder, text string) {
	example, described := false, false // described: indented lines describe an option
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		option := listedOption.FindStringSubmatch(line)
		if line != "" {
			described = option != nil || described && strings.HasPrefix(line, " ")
		}
		indented := strings.HasPrefix(line, "  ") && !described
		if indented != example && line != "" {
			b.WriteString(map[bool]string{true: ".PP\n.nf\n", false: ".fi\n"}[indented])
			example = indented
		}
		switch {
		case option != nil:
			b.WriteString(".TP\n.B " + roff(option[1]) + "\n")
		case line == "" && !example:
			b.WriteString(".PP\n")
		case example:
			b.WriteString(roff(line) + "\n")
		default:
			b.WriteString(roff(strings.TrimSpace(line)) + "\n")
		}
	}
	if example {
		b.WriteString(".fi\n")
	}
}

// roff escapes a line of text, so that none of it is a request or an escape sequence.
func roff(line string) string {
	line = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(line)
	if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
		line = `\&` + line
	}
	return line
}
