//go:build linux

package hosttest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// patience is how long a command or a condition may take on a busy machine.
const patience = 2 * time.Minute

// initScript mounts a writable copy of the Debian root $1 below the empty directory $2, and becomes
// systemd in it. The machine cannot change the kernel's settings, its clock or its devices.
const initScript = `
mount --make-rprivate /
mount -t tmpfs tmpfs "$2"
cd "$2"
mkdir -m 755 upper work root
mount -t overlay -o "lowerdir=$1,upperdir=upper,workdir=work" overlay root
cd root
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do
	touch dev/$device
	mount --bind /dev/$device dev/$device
done
mkdir old
pivot_root . old
cd /
hash -r
umount -l /old
echo mounted
exec setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-mknod,-syslog,-audit_control,-audit_read,-bpf \
	/usr/lib/systemd/systemd
`

var environment = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8"}

// machine is a running Debian. Its methods take bash scripts, which run there as root with "set -e".
type machine struct {
	t        *testing.T
	shell    shell
	patience time.Duration
	pid      int // of its systemd, outside; 0 for a guest
}

// shell runs a script with a standard input, and returns its combined output.
type shell func(input, script string) ([]byte, error)

// newMachine returns a machine whose journal is logged if the test fails.
func newMachine(t *testing.T, shell shell, patience time.Duration) *machine {
	m := &machine{t: t, shell: shell, patience: patience}
	t.Cleanup(func() {
		if t.Failed() {
			journal, _ := m.try("journalctl --lines 80 --output short-precise | cut -c 1-300")
			t.Logf("journal:\n%s", journal)
		}
	})
	return m
}

func shellInNamespacesOf(pid int, patience time.Duration) shell {
	return func(input, script string) ([]byte, error) {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		cmd := exec.CommandContext(ctx, "nsenter", "--all", "--target", strconv.Itoa(pid), "bash", "-ec", script)
		cmd.Env, cmd.Stdin, cmd.WaitDelay = environment, strings.NewReader(input), patience
		return cmd.CombinedOutput()
	}
}

// boot starts a machine on which neither cron nor the agent runs. The package of this source tree is
// /root/yacron2.deb, and is not installed. The machine ends with the test.
func boot(t *testing.T) *machine {
	t.Helper()
	require(t, systemdEnabled, "findmnt", "nsenter")
	go packages() // the call below waits for it and gets its error
	root, err := debianRoot()
	_, buildErr := packages()
	if err := errors.Join(err, buildErr); err != nil {
		t.Fatal(err)
	}
	var console testutil.Buffer
	cmd := exec.Command("sh", "-ec", initScript, "sh", root, t.TempDir())
	cmd.Env, cmd.Stdout, cmd.Stderr = append([]string{"container=other"}, environment...), &console, &console
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS |
			syscall.CLONE_NEWIPC | syscall.CLONE_NEWCGROUP,
		UseCgroupFD: true, CgroupFD: newCgroup(t), Setsid: true, Pdeathsig: syscall.SIGKILL,
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // the kernel then kills all processes of the namespace
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("console:\n%s", console.String())
		}
	})
	// Before this line, a script would run in the file system of the host.
	testutil.Await(t, "the machine has its root", func() bool { return strings.Contains(console.String(), "mounted\n") })
	m := newMachine(t, shellInNamespacesOf(cmd.Process.Pid, patience), patience)
	m.pid = cmd.Process.Pid
	m.await("systemctl is-active multi-user.target")
	m.copyPackage("deb")
	return m
}

// installed boots a machine and installs the package, without starting the service.
func installed(t *testing.T) *machine {
	t.Helper()
	m := boot(t)
	m.run("dpkg --install /root/yacron2.deb")
	return m
}

// newCgroup creates a cgroup (version 2) for the duration of the test, and returns its descriptor.
func newCgroup(t *testing.T) int {
	t.Helper()
	own, err := exec.Command("sh", "-ec", `mount=$(findmnt -nft cgroup2 -o TARGET)
		printf %s "$mount$(sed -n s/^0:://p /proc/self/cgroup)"`).Output()
	if err != nil {
		t.Fatalf("no cgroup file system of version 2 is mounted: %v", err)
	}
	dir, err := os.MkdirTemp(string(own), "hosttest-")
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		f.Close()
		testutil.Await(t, "the machine's cgroups are removed", func() bool {
			var dirs []string
			_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
				if err == nil && d.IsDir() {
					dirs = append(dirs, path)
				}
				return nil
			})
			for _, path := range slices.Backward(dirs) {
				_ = os.Remove(path) // busy while its processes exit
			}
			return !exists(dir)
		})
	})
	return int(f.Fd())
}

// try runs a script, and returns its output without the last line break.
func (m *machine) try(script string) (string, error) { return m.feed("", script) }

// feed is try with a standard input.
func (m *machine) feed(input, script string) (string, error) {
	out, err := m.shell(input, script)
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", script, err, out)
	}
	return strings.TrimSuffix(string(out), "\n"), err
}

// run is try for a script that must succeed.
func (m *machine) run(script string) string {
	m.t.Helper()
	out, err := m.try(script)
	if err != nil {
		m.t.Fatal(err)
	}
	return out
}

// expect compares the output of a script, whatever its exit code is.
func (m *machine) expect(script, want string) {
	m.t.Helper()
	if got, _ := m.try(script); got != want {
		m.t.Errorf("%s: %q, want %q", script, got, want)
	}
}

// await repeats a script until it succeeds, and returns its output.
func (m *machine) await(script string) string {
	m.t.Helper()
	// Frequent attempts would slow an emulated machine down further.
	pace := func(testutil.Progress) time.Duration { return m.patience / 600 }
	var out string
	testutil.Within(m.patience, pace).Eventually(m.t, "the script succeeds", func() (err error) {
		out, err = m.try(script)
		return err
	})
	return out
}

// write creates a file and its directory on the machine.
func (m *machine) write(path, text string) {
	m.t.Helper()
	if _, err := m.feed(text, fmt.Sprintf("install -D -m 644 <(cat) %q", path)); err != nil {
		m.t.Fatal(err)
	}
}

// copy copies a file of the host to the machine.
func (m *machine) copy(from, to string) {
	m.t.Helper()
	content, err := os.ReadFile(from)
	if err != nil {
		m.t.Fatal(err)
	}
	m.write(to, string(content))
}

// agentPID returns the main process of the service, or "0".
func (m *machine) agentPID() string {
	m.t.Helper()
	return m.run("systemctl show --property MainPID --value yacron2")
}

// crash sends a signal to the agent, and waits until systemd has started the next one.
func (m *machine) crash(signal string) {
	m.t.Helper()
	old := m.agentPID()
	m.run("systemctl kill --kill-whom main --signal " + signal + " yacron2")
	m.await(`pid=$(systemctl show --property MainPID --value yacron2)
		[ $pid != 0 ] && [ $pid != ` + old + ` ] && systemctl is-active yacron2`)
}
