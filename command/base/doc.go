// Package base contains what all commands share: the options, the connection to an agent, the output and the
// errors.
//
// Start with [Command] in command.go. A command gets its streams, clock and environment variables from an [Env],
// so that tests can run it without starting a process.
//
// Parsing and running a command:
//
//	command.go         the type Command, which parses the arguments
//	help.go            the layout of the help
//	flags.go           option types for lists, times and durations
//	time_words.go      words such as "yesterday" in options that take a time
//	selection.go       the names, patterns and labels that select jobs
//	source.go          finding and loading the configuration files
//	autocomplete.go    the answers to a shell that completes a command line
//	errors.go          exit codes, and errors with hints
//	unknown_*.go       the errors for unknown options and jobs
//
// The connection:
//
//	client.go            the client and its options
//	local_agent.go       finding the agent if there is no -address
//	default_listener.go  who may get a token at the default TCP address
//	ssh.go               addresses that begin with ssh://
//	retry.go             repeating a request while a command waits
//
// The output:
//
//	env.go              printing, and asking questions
//	advice.go           adding -address to advised commands
//	table.go, style.go  tables, and what a terminal adds: colours, fitting and short IDs
package base
