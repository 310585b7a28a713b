package version

import "strings"

// Supports reports whether the commands of this build work with an agent of a version. That is the case from Oldest up
// to this release, and for a version that names no release.
func Supports(agent string) bool {
	isNewer := minorOf(agent) > minorOf(Source) || !strings.HasPrefix(agent, "0.")
	return agent == Version || !TooOld(agent) && !isNewer
}
