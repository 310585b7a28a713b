package main

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/yacron2/yacron2/command"
)

const commandsHead = `<!-- Written by "go generate ./tools/confdoc" from the help of the commands. Do not edit. -->

# Commands and their options

This page contains what ` + "`yacron2 help COMMAND`" + ` prints. [Command line](commands.md) explains how the commands
[connect to an agent](commands.md#connect-to-an-agent), and their exit codes.
`

// listedCommand is a line of the overview, with the name of a command and its purpose.
var listedCommand = regexp.MustCompile(`(?m)^  ([a-z]+(?: [a-z]+)*)  +(\S.*)$`)

// commandsPage returns the help of each command, without the options for the connection, which all commands share.
func commandsPage() (string, error) {
	overview, err := help()
	if err != nil {
		return "", err
	}
	var page strings.Builder
	page.WriteString(commandsHead)
	for _, listed := range listedCommand.FindAllStringSubmatch(overview, -1) {
		name, purpose := listed[1], listed[2]
		text, err := help(strings.Fields(name)...)
		if err != nil {
			return "", err
		}
		text, _, _ = strings.Cut(text, "\nConnection:\n")
		fmt.Fprintf(&page, "\n## `%s`\n\n%s.\n\n```text\n%s\n```\n", name, purpose, strings.TrimSpace(text))
	}
	return page.String(), nil
}

// help returns what "yacron2 help" prints for a command.
func help(words ...string) (string, error) {
	var output strings.Builder
	env := command.ProcessEnv()
	env.Stdout, env.Stderr = &output, &output
	env.Getenv = func(string) string { return "" }
	if code := command.Run(append([]string{"help"}, words...), env); code != 0 {
		return "", fmt.Errorf("the help for %q exits with %d: %s", words, code, &output)
	}
	return output.String(), nil
}
