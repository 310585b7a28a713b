package run

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Go runs no code between fork and exec, and limits and the umask belong to the whole process. So a run
// with a Session starts as another instance of this program, the session helper. It sets the attributes,
// switches the user and replaces itself with the command. The agent does not wait for it.
//
// A shell with prlimit would not do: it would load the job's LD_PRELOAD before the limits apply, and
// prlimit on another user's process needs a capability that containers lack.
const (
	sessionFlag = "-session-helper"
	ownProgram  = "/proc/self/exe" // also valid after the file was replaced

	// hiddenPrefix is put before the job's variables, so that they do not affect the privileged helper.
	hiddenPrefix = "YACRON2_SESSION_"
)

// sessionRequest follows sessionFlag. The command's arguments follow.
type sessionRequest struct {
	Session Session
	Cred    *Credential
	Dir     string `json:"-"` // paths can contain any bytes, so they are separate arguments
	Path    string `json:"-"`
}

// wrapInSession changes a start so that it goes through the helper, if the run has a Session.
func (s *Spec) wrapInSession(path string, argv []string, attr *syscall.ProcAttr) (string, []string, error) {
	if s.Session.empty() {
		return path, argv, nil
	}
	if unix.Access(ownProgram, unix.X_OK) != nil {
		return "", nil, refusal("the limits and the umask of the account cannot be set without " + ownProgram)
	}
	request, err := json.Marshal(sessionRequest{Session: s.Session, Cred: s.Cred})
	// With these settings the runtime needs no further thread or memory, which the limits may forbid.
	env := []string{"GOMAXPROCS=1", "GOGC=off"}
	for _, pair := range attr.Env {
		env = append(env, hiddenPrefix+pair)
	}
	attr.Env, attr.Dir, attr.Sys.Credential = env, "", nil
	return ownProgram, append([]string{"yacron2", sessionFlag, string(request), s.Dir, path}, argv...), err
}

// SessionHelper does the helper's work if args, without the program's name, are the helper's. A program
// that starts runs with a Session calls it first, and exits with code if isHelper is true. That happens
// only if the command could not be executed.
func SessionHelper(args []string) (code int, isHelper bool) {
	if len(args) < 5 || args[0] != sessionFlag {
		return 0, false
	}
	runtime.LockOSThread() // the priority and no_new_privs belong to a thread
	r, argv := sessionRequest{Dir: args[2], Path: args[3]}, args[4:]
	var env []string
	for _, pair := range os.Environ() {
		if pair, ok := strings.CutPrefix(pair, hiddenPrefix); ok {
			env = append(env, pair)
		}
	}
	err := json.Unmarshal([]byte(args[1]), &r)
	if err == nil {
		err = r.exec(argv, env)
	}
	code, text := explain(&Spec{Argv: argv, Env: env, Dir: r.Dir, Cred: r.Cred}, err)
	fmt.Fprintln(os.Stderr, "yacron2: not started:", text)
	return code, true
}

// exec replaces this process with the command. It returns only after an error.
func (r *sessionRequest) exec(argv, env []string) error {
	r.Session.setAttributes()
	limits := r.Session.raiseLimits()
	if r.Session.NoNewPrivs {
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			return refusal("nonewprivs cannot be set: " + err.Error())
		}
	}
	if err := r.Cred.assume(); err != nil {
		return err
	}
	if err := syscall.Chdir(cmp.Or(r.Dir, ".")); err != nil && r.Dir != "" {
		return err
	}
	path, pathErr := syscall.BytePtrFromString(r.Path)
	args, argsErr := syscall.SlicePtrFromStrings(argv)
	vars, varsErr := syscall.SlicePtrFromStrings(env)
	if err := errors.Join(pathErr, argsErr, varsErr); err != nil {
		return err
	}
	// Nothing may allocate from here on: this process is probably above the limits for memory.
	for i := range limits {
		if err := unix.Prlimit(0, limits[i].resource, &limits[i].value, nil); err != nil {
			return refusal("a resource limit cannot be set: " + err.Error())
		}
	}
	_, _, errno := syscall.RawSyscall(syscall.SYS_EXECVE, uintptr(unsafe.Pointer(path)), uintptr(unsafe.Pointer(&args[0])), uintptr(unsafe.Pointer(&vars[0]))) //nolint:gosec // syscall.Exec allocates
	return errno
}

// setAttributes sets the umask and the priority.
func (s *Session) setAttributes() {
	mask := *cmp.Or(s.Umask, new(syscall.Umask(0)))
	if s.GroupUmask {
		mask = mask&^0o070 | mask>>3&0o070
	}
	syscall.Umask(mask)
	if s.Priority != nil {
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, *s.Priority) // raising it needs a capability
	}
}

var resources = map[string]int{
	"as": unix.RLIMIT_AS, "core": unix.RLIMIT_CORE, "cpu": unix.RLIMIT_CPU, "data": unix.RLIMIT_DATA,
	"fsize": unix.RLIMIT_FSIZE, "locks": unix.RLIMIT_LOCKS, "memlock": unix.RLIMIT_MEMLOCK, "msgqueue": unix.RLIMIT_MSGQUEUE,
	"nice": unix.RLIMIT_NICE, "nofile": unix.RLIMIT_NOFILE, "nproc": unix.RLIMIT_NPROC, "rss": unix.RLIMIT_RSS,
	"rtprio": unix.RLIMIT_RTPRIO, "rttime": unix.RLIMIT_RTTIME, "sigpending": unix.RLIMIT_SIGPENDING, "stack": unix.RLIMIT_STACK,
}

type resourceLimit struct {
	resource int
	value    unix.Rlimit
}

// raiseLimits raises hard limits as far as this process may, and returns the final values, which need
// no privileges.
func (s *Session) raiseLimits() (final []resourceLimit) {
	// Go raises its own limit of open files at the start. Only Exec restores it, even if it fails.
	_ = syscall.Exec("", nil, nil)
	for name, limit := range s.Rlimits {
		var old unix.Rlimit
		resource, known := resources[name]
		if !known || unix.Prlimit(0, resource, nil, &old) != nil {
			continue
		}
		hard := *cmp.Or(limit.Hard, &old.Max)
		if hard > old.Max && unix.Prlimit(0, resource, &unix.Rlimit{Cur: old.Cur, Max: hard}, nil) != nil {
			hard = old.Max
		}
		final = append(final, resourceLimit{resource, unix.Rlimit{Cur: min(*cmp.Or(limit.Soft, &old.Cur), hard), Max: hard}})
	}
	return final
}

// assume switches this process to the credential, unless that is nil.
func (c *Credential) assume() error {
	if c == nil {
		return nil
	}
	groups := make([]int, len(c.Groups))
	for i, g := range c.Groups {
		groups[i] = int(g)
	}
	if err := syscall.Setgroups(groups); err != nil {
		return err
	}
	if err := syscall.Setgid(int(c.GID)); err != nil {
		return err
	}
	return syscall.Setuid(int(c.UID))
}
