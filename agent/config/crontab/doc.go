// Package crontab parses crontabs as Debian's cron and cronie do.
//
// [Read] returns an [Entry] for each line with a schedule. The entry contains the tree that the same job would have in
// YAML. The rules depend on the [Kind] of the file, and on the [Machine]. The package does not read files or build jobs.
//
//	crontab.go    lines, variables, commands and their input
//	schedule.go   where the schedule of a line ends
//	fields.go     the time fields that cron reads differently from package schedule
//	users.go      the user column
//	advice.go     warnings about lines that may not do what they seem to
//	shown.go      how much of a line a message may show
//	detect.go     recognises a crontab by its content
package crontab
