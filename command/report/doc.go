// Package report implements the command "report test", which sends a test notification.
package report
