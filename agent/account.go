package agent

import (
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
)

// AccountPaths are the default paths of an agent, for a configuration that does not set them. They depend only on the account,
// so that neither a new release directory nor a new option changes them. The zero value means that there are no default paths.
type AccountPaths struct {
	DataDir string // see Options.DefaultDataDir
	Socket  string // of the API, if web.listen is not set
}

// OwnPaths returns the paths for the account of this process.
func OwnPaths() AccountPaths {
	systemState, systemRun := "/var/lib/yacron2", "/run"
	if runtime.GOOS == "darwin" || runtime.GOOS == "freebsd" {
		systemState, systemRun = "/var/db/yacron2", "/var/run"
	}
	state := stateDir(systemState)
	dir := filepath.Join(state, "default")
	switch {
	case runtime.GOOS == "windows": // Commands cannot reach a socket there.
		return AccountPaths{DataDir: dir}
	case state != systemState:
	case os.Geteuid() == 0: // The state directory may belong to a different account, which could replace a socket in it.
		return AccountPaths{DataDir: dir, Socket: filepath.Join(systemRun, "yacron2-root.sock")}
	default: // Root uses the same state directory.
		dir += "-" + strconv.Itoa(os.Geteuid())
	}
	// XDG_RUNTIME_DIR is not used, because it differs between the sessions of an account, and is removed at logout.
	return AccountPaths{DataDir: dir, Socket: dir + ".sock"}
}

// stateDir returns the directory for the state of this account. system is the machine's directory for that purpose.
func stateDir(system string) string {
	const name = "yacron2"
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, name)
	}
	if dir := os.Getenv("LocalAppData"); runtime.GOOS == "windows" && dir != "" {
		return filepath.Join(dir, name)
	}
	if os.Geteuid() == 0 || isGivenToAccount(system) {
		return system
	}
	if home := homeDir(); filepath.IsAbs(home) {
		return filepath.Join(home, ".local", "state", name)
	}
	return system
}

// homeDir returns the home directory of this account, or "".
func homeDir() string {
	if home, err := os.UserHomeDir(); err == nil {
		return home
	}
	if account, err := user.Current(); err == nil {
		return account.HomeDir
	}
	return ""
}
