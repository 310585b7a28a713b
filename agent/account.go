package agent

import (
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"

	"github.com/yacron2/yacron2/agent/registry"
)

// AccountPaths are the default paths of an agent, for a configuration that does not set them. They depend only on the account
// and its environment, so that neither a new release directory nor a new option changes them. The zero value means that there
// are no default paths.
type AccountPaths struct {
	DataDir string // see Options.DefaultDataDir
	Socket  string // of the API, for the first agent without web.listen
	// Registry lists the account's agents. Unlike the other paths, it is the same whatever HOME and XDG_STATE_HOME say.
	Registry registry.Dir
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
		return AccountPaths{DataDir: dir, Socket: filepath.Join(systemRun, "yacron2-root.sock"), Registry: registry.Own()}
	default: // Root uses the same state directory.
		dir += "-" + strconv.Itoa(os.Geteuid())
	}
	// XDG_RUNTIME_DIR is not used, because it differs between the sessions of an account, and is removed at logout.
	return AccountPaths{DataDir: dir, Socket: dir + ".sock", Registry: registry.Own()}
}

// stateDir returns the directory for the state of this account. system is the machine's directory for that purpose.
// It ignores a variable that leads into the home of a different account, as variables do after su -m or sudo -E.
func stateDir(system string) string {
	const name = "yacron2"
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) && !isInForeignHome(filepath.Join(dir, name, "default")) {
		return filepath.Join(dir, name)
	}
	if dir := os.Getenv("LocalAppData"); runtime.GOOS == "windows" && dir != "" {
		return filepath.Join(dir, name)
	}
	if os.Geteuid() == 0 || isGivenToAccount(system) {
		return system
	}
	for _, homeDir := range []func() (string, error){os.UserHomeDir, accountHomeDir} {
		home, err := homeDir()
		dir := filepath.Join(home, ".local", "state", name)
		if err == nil && filepath.IsAbs(dir) && !isInForeignHome(filepath.Join(dir, "default")) {
			return dir
		}
	}
	return system
}

// accountHomeDir returns the home directory that the user database has for this account.
func accountHomeDir() (string, error) {
	account, err := user.Current()
	if err != nil {
		return "", err
	}
	return account.HomeDir, nil
}
