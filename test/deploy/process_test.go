package deploy

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// processes emulates containers with namespaces and this machine's programs.
type processes struct{ net *netcluster.Net }

func newProcesses(t *testing.T, p *project) engine {
	t.Helper()
	netcluster.Require(t)
	return processes{netcluster.New(t, slices.Sorted(maps.Keys(p.Services))...)}
}

// enter builds a container's root directory from this machine's files, in a private mount namespace, and
// executes a program in it.
const enter = `
root=$1 host=$2 mounts=$3; shift 3
hostname "$host"
mount -t tmpfs -o mode=755 container "$root"
cd "$root"
mkdir -p proc dev tmp etc run var/lib/yacron2 program
chmod 1777 tmp
for d in bin sbin lib lib32 lib64 usr; do
	if [ -L "/$d" ]; then ln -s "$(readlink "/$d")" "$d"
	elif [ -d "/$d" ]; then mkdir "$d"; mount --rbind "/$d" "$d"; fi
done
mount --rbind /proc proc
mount --rbind /dev dev
cp /etc/passwd /etc/group /etc/nsswitch.conf /etc/hosts etc/ 2>/dev/null || true
cp /etc/resolv.conf etc/ 2>/dev/null || true
while read -r from to how; do
	mkdir -p "./$(dirname "$to")"
	if [ -d "$from" ]; then mkdir -p "./$to"; else : >"./$to"; fi
	mount --bind "$from" "./$to"
	if [ "$how" = ro ]; then mount -o remount,bind,ro "./$to"; fi
done <"$mounts"
exec chroot "$root" "$@"`

func (e processes) command(p *project, name string) *exec.Cmd {
	p.t.Helper()
	s := p.Services[name]
	dir := filepath.Join(p.dir, name)
	if err := os.MkdirAll(filepath.Join(dir, "root"), 0o755); err != nil {
		p.t.Fatal(err)
	}
	mounts := testcluster.Binary(p.t) + " /program/yacron2 ro\n"
	for _, text := range s.Volumes {
		v := p.volume(p.t, text)
		from, how := v.file, "rw"
		if v.name != "" {
			from = filepath.Join(p.dir, "volume-"+v.name)
			if err := os.MkdirAll(from, 0o755); err != nil {
				p.t.Fatal(err)
			}
		}
		if v.readOnly {
			how = "ro"
		}
		mounts += from + " " + v.to + " " + how + "\n"
	}
	list := filepath.Join(dir, "mounts")
	if err := os.WriteFile(list, []byte(mounts), 0o644); err != nil {
		p.t.Fatal(err)
	}
	host := s.Hostname
	if host == "" {
		host = name
	}
	words := append(e.net.Prefix(name), "unshare", "--uts", "sh", "-ec", enter, "sh", filepath.Join(dir, "root"), host, list)
	words = append(words, s.commandLine(p.image)...)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = []string{"PATH=/program:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/", testutil.NoSendmail}
	for _, key := range slices.Sorted(maps.Keys(s.Environment)) {
		cmd.Env = append(cmd.Env, key+"="+s.Environment[key])
	}
	return cmd
}

// exec enters only the service's network namespace.
func (e processes) exec(p *project, name string, words ...string) *exec.Cmd {
	p.t.Helper()
	words = slices.Clone(words)
	if words[0] == "yacron2" {
		words[0] = testcluster.Binary(p.t)
	}
	words = append(e.net.Prefix(name), words...)
	cmd := exec.Command(words[0], words[1:]...)
	if file := p.Services[name].Environment[tokenVariable]; file != "" {
		cmd.Env = append(os.Environ(), tokenVariable+"="+p.hostPath(name, file))
	}
	return cmd
}

// tokenVariable names the file with the token of the API.
const tokenVariable = "YACRON2_HTTP_TOKEN_FILE"

// hostPath returns the path on this machine of a file in a service's volume.
func (p *project) hostPath(name, file string) string {
	p.t.Helper()
	for _, text := range p.Services[name].Volumes {
		v := p.volume(p.t, text)
		if below, ok := strings.CutPrefix(file, v.to+"/"); ok && v.name != "" {
			return filepath.Join(p.dir, "volume-"+v.name, below)
		}
	}
	p.t.Fatalf("%s: %s is in no volume", name, file)
	return ""
}

func (processes) kill(p *project, name string) error { return p.containers[name].cmd.Process.Kill() }
