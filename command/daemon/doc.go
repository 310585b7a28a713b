// Package daemon implements the command "agent". It connects an agent to its process: signals, messages to
// systemd, and upgrades in place.
package daemon
