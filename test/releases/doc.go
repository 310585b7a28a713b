// Package releases checks that this version opens the data of every release completely.
//
// Each archive in testdata has the files that the real program of one release has left in several setups, and the
// answers that its API gave just before it ended. The tests start today's agents on these files, and compare the
// answers. They run in simulated time that continues where the old agents ended, so nothing in the data ever expires.
//
// To add a release, name its commit in package testcluster, and run this as root on Linux:
//
//	go test ./test/releases -save 0.11.0
package releases
