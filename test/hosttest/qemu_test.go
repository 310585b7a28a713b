//go:build linux

package hosttest

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// guestPatience replaces patience under emulation.
const guestPatience = 20 * time.Minute

// guestBootstrap creates the files disk and vmlinuz in $1 from the mirror $2. The cloud kernel has NVMe and ext4 built
// in, so it is unpacked without an initrd.
const guestBootstrap = `
debootstrap --variant=minbase --include=ca-certificates trixie "$1/tree" $2
cd "$1/tree"
# No daemon may start outside the guest.
printf '#!/bin/sh\nexit 101\n' >usr/sbin/policy-rc.d
chmod +x usr/sbin/policy-rc.d
echo force-unsafe-io >etc/dpkg/dpkg.cfg.d/unsafe-io
mount -t proc proc proc
DEBIAN_FRONTEND=noninteractive chroot . sh -ec '
	cd /tmp
	apt-get update
	apt-get install -y --no-install-recommends systemd systemd-sysv dbus kmod procps busybox-static docker.io docker-cli
	apt-get download $(apt-cache depends linux-image-cloud-amd64 | grep -o "linux-image-[0-9].*")
	dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x --keep-directory-symlink -C /
	depmod $(ls /lib/modules)
	rm linux-image-*.deb /usr/sbin/policy-rc.d
	apt-get clean
	systemctl disable docker.service docker.socket containerd.service
	systemctl mask timers.target getty.target serial-getty@.service ldconfig.service systemd-firstboot.service'
umount proc
echo guest >etc/hostname
echo 127.0.0.1 localhost guest >etc/hosts
: >etc/resolv.conf

# This service runs the test's scripts. Without the default dependencies, it keeps doing so during a shutdown.
cat >etc/systemd/system/scripts.service <<'END'
[Unit]
DefaultDependencies=no
After=basic.target
[Service]
ExecStart=/bin/bash /serve-scripts
Environment=HOME=/root
IgnoreSIGPIPE=no
END
ln -s ../scripts.service etc/systemd/system/multi-user.target.wants/
cat >serve-scripts <<'END'
exec <>/dev/ttyS1 >&0
stty raw -echo
echo booted
while read -r script input; do
	base64 -d <<<"$input" | bash -ec "$(base64 -d <<<"$script")" >/run/output 2>&1
	echo "$? $(base64 -w 0 /run/output)"
done
END

mv boot/vmlinuz-* ../vmlinuz
cd ..
mke2fs -q -t ext4 -E lazy_itable_init=0 -d tree disk 3G
rm -r --one-file-system tree
`

// guest is an emulated machine with its own kernel. Scripts and their results travel over a serial port, one per line.
type guest struct {
	requests io.Writer
	port     *os.File
	replies  *bufio.Reader // reads port
}

// bootGuest starts a guest in which the package of this source tree is installed, but not started.
func bootGuest(t *testing.T) *guest {
	t.Helper()
	require(t, guestEnabled, "mke2fs", "qemu-system-x86_64")
	image, err := cachedBuild(guestBootstrap)
	testutil.Must(t, err)
	dir := t.TempDir()
	files, console := filepath.Join(dir, "files.tar"), filepath.Join(dir, "console")
	deb := builtPackage(t, "deb")
	testutil.Must(t, exec.Command("tar", "-cf", files, "-C", filepath.Dir(deb), filepath.Base(deb)).Run())

	cmd := qemu(image, files, console)
	requests, err := cmd.StdinPipe()
	testutil.Must(t, err)
	port, output, err := os.Pipe()
	testutil.Must(t, err)
	cmd.Stdout, cmd.Stderr = output, t.Output()
	testutil.Must(t, errors.Join(cmd.Start(), output.Close()))
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		port.Close()
		if t.Failed() {
			text, _ := os.ReadFile(console)
			t.Logf("console:\n%s", text[max(0, len(text)-4000):])
		}
	})

	g := &guest{requests: requests, port: port, replies: bufio.NewReader(port)}
	g.awaitBoot(t)
	m := g.machine(t)
	m.run("modprobe -a virtio_pci virtio_blk; tar -xf /dev/vda -C /root; dpkg --install /root/*.deb")
	t.Log(m.run("uname -sr; systemctl --version | head -n 1; docker --version"))
	return g
}

// qemu returns the command for a guest with one processor and no network device. It needs no KVM.
func qemu(image, files, console string) *exec.Cmd {
	cmd := exec.Command("qemu-system-x86_64", "-nodefaults", "-display", "none", "-nic", "none", "-m", "1024",
		// The clock of a busy guest counts instructions, so that slow emulation does not make its timeouts expire.
		"-accel", "tcg", "-icount", "shift=0",
		"-serial", "file:"+console, "-serial", "stdio",
		"-kernel", filepath.Join(image, "vmlinuz"),
		// Fixed addresses let qemu reuse translated code.
		"-append", "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet mitigations=off cryptomgr.notests no_timer_check tsc=reliable nokaslr norandmaps",
		"-drive", "format=raw,if=none,id=root,snapshot=on,file="+filepath.Join(image, "disk"), "-device", "nvme,drive=root,serial=1",
		"-drive", "format=raw,if=virtio,file="+files)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// machine returns the guest as the machine of a test.
func (g *guest) machine(t *testing.T) *machine { return newMachine(t, g.shell, guestPatience) }

func (g *guest) readLine() (string, error) {
	if err := g.port.SetReadDeadline(time.Now().Add(guestPatience)); err != nil {
		return "", err
	}
	line, err := g.replies.ReadString('\n')
	if err != nil {
		g.port.Close() // A late reply must not be taken for the reply to the next script.
	}
	return strings.TrimSpace(line), err
}

func (g *guest) awaitBoot(t *testing.T) {
	t.Helper()
	if line, err := g.readLine(); !strings.HasSuffix(line, "booted") {
		t.Fatalf("the guest sent %q, want the message that it has booted: %v", line, err)
	}
}

func (g *guest) shell(input, script string) ([]byte, error) {
	encode := base64.StdEncoding.EncodeToString
	if _, err := fmt.Fprintln(g.requests, encode([]byte(script)), encode([]byte(input))); err != nil {
		return nil, err
	}
	reply, err := g.readLine()
	if err != nil {
		return nil, err
	}
	code, encoded, _ := strings.Cut(reply, " ")
	output, err := base64.StdEncoding.DecodeString(encoded)
	if code != "0" {
		return output, errors.New("exit status " + code)
	}
	return output, err
}
