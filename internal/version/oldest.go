package version

import "fmt"

// Oldest is the oldest release that this build works with, which is the previous one.
const Oldest = "0.12"

// UpgradeStep tells an operator what to do about a node that is older than Oldest.
const UpgradeStep = "upgrade all nodes to " + Oldest + " first, or stop all nodes and start them with the new version"

// TooOld reports whether a version belongs to a release before Oldest.
func TooOld(version string) bool { return Before(version, Oldest) }

// Before reports whether a version is older than a release such as "0.12". It returns false for a version that names no
// release, such as the pseudo-version 0.0.0-20261222100000-18c2ff9d1a2b.
func Before(version, release string) bool {
	minor := minorOf(version)
	return minor > 0 && minor < minorOf(release)
}

// minorOf returns N for a version that begins with "0.N", and otherwise 0.
func minorOf(version string) (minor int) {
	_, _ = fmt.Sscanf(version, "0.%d", &minor) // After an error, minor is unchanged.
	return minor
}
