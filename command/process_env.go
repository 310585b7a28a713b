package command

import (
	"io"
	"os"
	"time"

	"golang.org/x/term"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/command/base"
)

// ProcessEnv returns the environment of this process.
func ProcessEnv() base.Env {
	return base.Env{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Now: time.Now,
		ConfigDirs: []string{"/etc/yacron2", "/etc/yacron2.d"}, Socket: base.PackageSocket, Terminal: base.IsTerminal[io.Writer],
		Account: agent.OwnPaths(), Width: terminalWidth,
	}
}

func terminalWidth() int {
	width, _, err := term.GetSize(int(os.Stdout.Fd()))
	if err != nil {
		return 0
	}
	return width
}
