//go:build linux

package hosttest

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// bootstrap creates a Debian root in $1 from the mirror $2. dma is a small sendmail that delivers to /var/mail.
// Ansible needs python3-cffi-backend through a virtual package, which debootstrap cannot resolve.
const bootstrap = `
debootstrap --variant=minbase --include=systemd,systemd-sysv,cron,dma,procps,rpm,ansible-core,openssh-server,python3-apt,python3-cffi-backend,xz-utils trixie "$1" $2
cd "$1"
rm -r var/cache/apt/archives/*.deb var/lib/apt/lists/*
echo machine | tee etc/hostname >etc/mailname
echo 127.0.0.1 localhost machine >etc/hosts
: >etc/resolv.conf
# Each test decides whether cron and sshd run.
rm etc/systemd/system/multi-user.target.wants/cron.service
rm etc/systemd/system/multi-user.target.wants/ssh.service
# These units would change the shared kernel, or work in the background.
for unit in console-getty.service getty@.service getty-static.service systemd-binfmt.service \
	systemd-modules-load.service systemd-pstore.service systemd-sysctl.service timers.target; do
	ln -sf /dev/null etc/systemd/system/$unit
done
`

// debianRoot returns the directory of a minimal Debian. It is created on first use, in about a minute.
var debianRoot = sync.OnceValues(func() (string, error) { return cachedBuild(bootstrap) })

// cachedBuild returns the directory that a bootstrap script creates. The script runs again only when its text changes.
func cachedBuild(script string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = work
	}
	cache = filepath.Join(cache, "yacron2-hosttest")
	root := filepath.Join(cache, fmt.Sprintf("debian-%.6x", sha256.Sum256([]byte(script))))
	if exists(root) {
		return root, nil
	}
	if err := os.MkdirAll(cache, 0o700); err != nil { // the root contains setuid programs
		return "", err
	}
	partial, err := os.MkdirTemp(cache, "partial-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	built := filepath.Join(partial, "root")
	// The namespaces ensure that debootstrap leaves no mount and no process behind.
	cmd := exec.Command("unshare", "--mount", "--pid", "--kill-child", "sh", "-ec", script, "sh", built, mirror())
	if text, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("debootstrap: %w\n%s", err, text[max(0, len(text)-2000):])
	}
	if err := os.Rename(built, root); err != nil && !exists(root) { // another test process may have been faster
		return "", err
	}
	return root, nil
}

// mirror returns the Debian mirror that APT uses on this machine, or "" for debootstrap's default.
func mirror() string {
	out, _ := exec.Command("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").Output()
	first, _, _ := strings.Cut(string(out), "\n")
	return strings.TrimSuffix(first, "/")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
