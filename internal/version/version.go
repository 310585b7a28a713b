// Package version holds the version of this build.
package version

import (
	"runtime/debug"
	"strings"
)

// Source is the version of this source tree. Builds from a working copy report it.
const Source = "0.13.0"

// release is set by the linker for releases.
var release string

// Version is the version of this build, without a leading v.
var Version = versionOf(release, moduleVersion())

// moduleVersion returns the version of the main module: that in go install MODULE@VERSION,
// or one that Go derives from the working copy.
func moduleVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, s := range info.Settings {
		if strings.HasPrefix(s.Key, "vcs") {
			return "" // built from a working copy
		}
	}
	return info.Main.Version
}

// versionOf prefers the release to the version of the module.
func versionOf(release, module string) string {
	switch {
	case release != "":
		return release
	case module != "" && module != "(devel)":
		return strings.TrimPrefix(module, "v")
	}
	return Source
}
