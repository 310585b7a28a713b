package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/command"
)

const commandsHead = `<!-- Written by "go generate ./tools/confdoc" from the help of the commands. Do not edit. -->

# Commands and their options

This page contains what ` + "`yacron2 help COMMAND`" + ` prints. [Command line](commands.md) lists the commands by task, and explains how they
[connect to an agent](commands.md#connect-to-an-agent).

## Common options

Each command names those of the following options that it accepts.
`

// An option is common if at least minSharers commands describe it in the same words.
const minSharers = 3

var (
	// listedCommand is a line of the overview, which begins with the name of a command.
	listedCommand = regexp.MustCompile(`(?m)^  ([a-z]+(?: [a-z]+)*)  +\S`)
	// optionName is the name at the beginning of an option's description.
	optionName = regexp.MustCompile(`-[a-z-]+`)
)

// commandHelp is the help of one command, without the options for the connection.
type commandHelp struct {
	name, text string
	options    []string // the description of each option
}

// commandsPage returns the common options, followed by the rest of each command's help.
func commandsPage() (string, error) {
	commands, err := commandHelps()
	if err != nil {
		return "", err
	}
	common := commonOptions(commands)
	page := commandsHead + textBlock(common)
	for _, c := range commands {
		page += c.section(common)
	}
	return page, nil
}

// commandHelps returns the help of each command, in the order of the overview.
func commandHelps() ([]commandHelp, error) {
	overview, err := help("all")
	if err != nil {
		return nil, err
	}
	var commands []commandHelp
	for _, listed := range listedCommand.FindAllStringSubmatch(overview, -1) {
		c := commandHelp{name: listed[1]}
		text, err := help(strings.Fields(c.name)...)
		if err != nil {
			return nil, err
		}
		text, _, _ = strings.Cut(text, "\nConnection:\n")
		text, options, found := strings.Cut(strings.TrimSpace(text), "\n\nOptions:\n\n")
		c.text = text
		if found {
			c.options = strings.Split(options, "\n\n")
		}
		commands = append(commands, c)
	}
	return commands, nil
}

// commonOptions returns the sorted descriptions that at least minSharers commands have.
func commonOptions(commands []commandHelp) []string {
	var common []string
	sharers := map[string]int{}
	for _, c := range commands {
		for _, option := range c.options {
			sharers[option]++
			if sharers[option] == minSharers {
				common = append(common, option)
			}
		}
	}
	slices.Sort(common)
	return common
}

// section returns the command's part of the page, which only names the common options.
func (c commandHelp) section(common []string) string {
	paragraphs := []string{c.text}
	var names []string
	for _, option := range c.options {
		if slices.Contains(common, option) {
			names = append(names, "`"+optionName.FindString(option)+"`")
		} else {
			paragraphs = append(paragraphs, option)
		}
	}
	section := "\n## `" + c.name + "`\n" + textBlock(paragraphs)
	if len(names) > 0 {
		section += "\n[Common options](#common-options): " + strings.Join(names, ", ") + ".\n"
	}
	return section
}

// textBlock returns the paragraphs as a fenced block.
func textBlock(paragraphs []string) string {
	return "\n```text\n" + strings.Join(paragraphs, "\n\n") + "\n```\n"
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
