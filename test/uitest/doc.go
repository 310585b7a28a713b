// Package uitest tests the dashboard in a real browser, against real agents that run jobs, fail, lose
// their leader and stop.
package uitest
