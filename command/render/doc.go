// Package render formats times, numbers and lists for the output of commands, and escapes text that comes from
// other machines. It does not depend on any command.
package render
