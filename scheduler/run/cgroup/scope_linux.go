package cgroup

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A weight counts only among siblings. So no cgroup below the agent's service can make a run yield to
// another service, and a lower weight for the whole service would slow down the agent and all other
// runs. A run with a nice level therefore goes to a systemd scope next to the service, one for each weight.
//
// A run with limits goes to such a scope too, because the unit has to lift the limits below the service at each restart.

const (
	// systemdTimeout is how long a start waits for systemd.
	systemdTimeout = 5 * time.Second

	// serviceAge is how long the settings of the service are cached, and how long no scope is used after a failure.
	serviceAge = time.Minute

	// holderScript starts a process that lives until the agent closes descriptor 3. systemd removes an
	// empty scope, and with it the record of a run that was out of memory.
	holderScript = `cat <&3 >/dev/null 2>&1 & echo $!`

	// restrictions are the properties of a service that a process escapes by leaving its cgroup.
	restrictions = "MemoryMax,MemoryHigh,MemorySwapMax,CPUQuotaPerSecUSec,CPUWeight,AllowedCPUs,AllowedMemoryNodes," +
		"IOWeight,IOReadBandwidthMax,IOWriteBandwidthMax,IOReadIOPSMax,IOWriteIOPSMax,DevicePolicy,DeviceAllow," +
		"IPAddressDeny,IPIngressFilterPath,IPEgressFilterPath,SocketBindDeny,RestrictNetworkInterfaces"
)

// service returns the cgroup of the system service that this process runs in as root, or "".
var service = sync.OnceValue(func() string {
	dir := locate("", read("/proc/self", "cgroup"), read("/proc/self", "mountinfo")).dir
	_, err := os.Stat("/sys/fs/cgroup/cgroup.controllers") // missing if systemd uses version 1
	if err != nil || os.Geteuid() != 0 || filepath.Ext(dir) != ".service" || strings.Contains(dir, "/user@") {
		return ""
	}
	return dir
})

var scopes struct {
	sync.Mutex
	asked    time.Time // when systemd was last asked about the service
	allowed  bool
	tasksMax string              // of the service
	holders  map[string]*os.File // by the directory of the scope; closing the file ends the holder
}

// UsesScopes reports whether Create moves runs out of the agent's systemd service.
// It does so only if the run escapes no restriction of the service.
func UsesScopes() bool {
	if service() == "" {
		return false
	}
	scopes.Lock()
	defer scopes.Unlock()
	if time.Since(scopes.asked) > serviceAge {
		shown, _ := output(nil, "", "systemctl", "show", "--property=MainPID,Delegate,KillMode,TasksMax,"+restrictions,
			"--", filepath.Base(service())) // after an error, MainPID is missing
		scopes.tasksMax, scopes.allowed = mayLeave(shown, os.Getpid())
		scopes.asked = time.Now()
	}
	return scopes.allowed
}

// mayLeave decides from the output of "systemctl show" whether runs may leave the service. With another
// KillMode, systemd is expected to end them with the service.
func mayLeave(shown string, pid int) (tasksMax string, ok bool) {
	properties := map[string]string{}
	for line := range strings.Lines(shown) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		properties[name] = value
	}
	for name := range strings.SplitSeq(restrictions, ",") {
		if !slices.Contains([]string{"", "infinity", "[not set]", "auto", "~"}, properties[name]) { // "~" is an empty deny list
			return "", false
		}
	}
	return properties["TasksMax"],
		properties["MainPID"] == strconv.Itoa(pid) && properties["Delegate"] == "yes" && properties["KillMode"] == "process"
}

// scopeDir returns the cgroup of the scope for a weight, or a pattern for "*".
func scopeDir(weight string) string {
	slice, name := filepath.Split(strings.TrimSuffix(service(), ".service"))
	return slice + strings.ReplaceAll(name, "@", "-") + "-weight-" + weight + ".scope"
}

// existingScopes returns the scopes that this agent or an earlier one has created.
func existingScopes() (found []parent) {
	if service() == "" {
		return nil
	}
	dirs, _ := filepath.Glob(strings.ReplaceAll(scopeDir("*"), `\`, `\\`)) // unit names may contain \x2d
	for _, dir := range dirs {
		found = append(found, parent{dir: dir, v2: true})
	}
	return found
}

// holdScope ensures that a scope exists until this process ends. The weight applies if it has to be created.
func holdScope(dir string, weight int) (err error) {
	scopes.Lock()
	defer scopes.Unlock()
	if scopes.holders[dir] != nil && read(filepath.Join(dir, agentLeaf), "cgroup.procs") != "" {
		return nil
	}
	err = startHolder(dir, weight)
	if os.IsNotExist(err) { // systemd has just removed the scope of an earlier agent
		err = startHolder(dir, weight)
	}
	if err != nil {
		scopes.allowed, scopes.asked = false, time.Now()
		return fmt.Errorf("create %s: %w", filepath.Base(dir), err)
	}
	return nil
}

// startHolder runs holderScript in a scope, which it creates if necessary. scopes is locked.
func startHolder(dir string, weight int) error {
	argv := []string{"/bin/sh"}
	if read(dir, "cgroup.type") == "" {
		unit := filepath.Base(service())
		argv = []string{
			"systemd-run", "--scope", "--quiet", "--collect", "--unit=" + filepath.Base(dir), "--slice=" + filepath.Base(filepath.Dir(dir)),
			"--description=Jobs of " + unit + " with limits or a nice level", "--property=Delegate=cpu memory",
			"--property=CPUWeight=" + strconv.Itoa(weight), "--property=TasksMax=" + scopes.tasksMax,
			"--property=Before=" + unit, // at shutdown, the agent first waits for its runs
			"/bin/sh",
		}
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	if scopes.holders == nil {
		scopes.holders = map[string]*os.File{}
	}
	scopes.holders[dir].Close()
	scopes.holders[dir] = w
	pid, err := output(r, holderScript, argv...)
	if err != nil {
		return err
	}
	leaf := filepath.Join(dir, agentLeaf)
	if err := os.Mkdir(leaf, 0o755); err != nil && !os.IsExist(err) { //nolint:gosec // as in mkdir, which would recreate the scope
		return err
	}
	return write(leaf, "cgroup.procs", pid)
}

// output runs a program with a standard input and, unless it is nil, a descriptor 3.
func output(third *os.File, input string, argv ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), systemdTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...) //nolint:gosec // the programs are constants
	var complaints strings.Builder
	cmd.Stdin, cmd.Stderr, cmd.ExtraFiles = strings.NewReader(input), &complaints, []*os.File{third}
	cmd.Dir, cmd.Env, cmd.WaitDelay = "/", []string{"PATH=/usr/bin:/bin"}, time.Second
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", argv[0], err, strings.TrimSpace(complaints.String()))
	}
	return string(out), nil
}
