//go:build linux

package hosttest

import "testing"

// Debian has no apk. These scripts unpack the package with tar, and call its scripts with apk's arguments.
const (
	unpackAPK = "tar -xzf /root/yacron2.apk -C / 2>/dev/null; "
	removeAPK = "/.pre-deinstall 9.8.7; tar -tzf /root/yacron2.apk 2>/dev/null | grep -vE '^[.]|/$' | (cd /; xargs rm); /.post-deinstall 9.8.7"
)

// Each package is installed, upgraded in place and removed. Configuration and data stay.
func TestPackageLifeCycle(t *testing.T) {
	t.Parallel()
	for _, p := range []struct{ format, identify, install, upgrade, remove, zsh string }{
		{
			"deb", "dpkg-deb --show --showformat '${Package} ${Version}' /root/yacron2.deb",
			"dpkg --install /root/yacron2.deb", "dpkg --install /root/yacron2.deb", "dpkg --remove yacron2", "vendor-completions",
		},
		{
			"rpm", "rpm --query --package --queryformat '%{NAME} %{VERSION}' /root/yacron2.rpm",
			"rpm --install /root/yacron2.rpm; rpm --verify yacron2", "rpm --reinstall /root/yacron2.rpm",
			"rpm --erase yacron2; test ! -e /usr/share/yacron2 -a ! -e /usr/share/doc/yacron2", "site-functions",
		},
		{
			"apk", "tar -xzOf /root/yacron2.apk .PKGINFO 2>/dev/null | sed -nE 's/^pkg(name|ver) = //p' | xargs",
			unpackAPK + "/.post-install 9.8.7", unpackAPK + "/.post-upgrade 9.8.7 9.8.6", removeAPK, "site-functions",
		},
	} {
		t.Run(p.format, func(t *testing.T) {
			t.Parallel()
			m := boot(t)
			m.copyPackage(p.format)
			m.expect(p.identify, "yacron2 9.8.7")
			m.run(p.install)
			m.expect("yacron2 version; stat -c '%a %U' /usr/bin/yacron2", "9.8.7\n755 root")
			m.copy(sourceTree+"/example/systemd/yacron2.service", "/root/unit")
			m.run(`cmp /root/unit /usr/lib/systemd/system/yacron2.service; cd /usr/share
				ls man/man1/yacron2.1.gz doc/yacron2/{copyright,THIRD_PARTY_LICENSES.txt} bash-completion/completions/yacron2 zsh/` + p.zsh + `/_yacron2
				yacron2 validate doc/yacron2/examples/jobs.hcl; yacron2 validate -strict /etc/yacron2.d/agent.yaml`)
			m.expect("systemctl is-active yacron2", "inactive")
			m.expect("systemd-analyze verify yacron2.service", "")
			m.expect(`systemctl show -P After yacron2 | tr ' ' '\n' | grep -Fx docker.service`, "docker.service")

			m.run("mv /etc/yacron2.d/agent.yaml /root; " + p.upgrade)
			m.expect("ls /etc/yacron2.d; systemctl is-active yacron2", "inactive")

			m.write("/etc/yacron2.d/jobs.yaml", heldJob)
			m.run("mv /root/agent.yaml /etc/yacron2.d/mine.yaml; touch /run/release; systemctl enable --now yacron2")
			agent := m.agentPID()
			m.run("runuser -u nobody yacron2 job list 2>&1 | grep sudo")
			m.run(p.upgrade + "; systemctl is-enabled yacron2; " + runsInstalled)
			m.awaitTicks()
			if now := m.agentPID(); now != agent {
				t.Errorf("the agent is process %s, was %s", now, agent)
			}

			m.run(p.remove + "; test -e /var/lib/yacron2/history.db; test ! -e /usr/bin/yacron2")
			m.expect("pgrep -x yacron2", "")
			m.expect("systemctl show -P LoadState yacron2; find /etc/systemd -name 'yacron2*'", "not-found")
			if p.format == "deb" {
				m.run("dpkg --purge yacron2; test ! -e /var/lib/yacron2")
				// Builders of images install into another directory.
				m.run("mkdir /image; dpkg --root /image --force-script-chrootless --install /root/yacron2.deb; ls /image/etc/yacron2.d/agent.yaml")
			}
			m.expect("ls /etc/yacron2.d", "jobs.yaml\nmine.yaml")
		})
	}
}

func TestOrderingCanBeMasked(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/systemd/system/docker.service", "[Service]\nType=notify\nTimeoutStartSec=0\nExecStart=sleep infinity\n") // never ready
	// Run the commands that the drop-in recommends. The mask must survive an upgrade.
	m.run(`sed -n 's/^#     //p' /usr/lib/systemd/system/yacron2.service.d/ordering.conf | sh -e; dpkg --install /root/yacron2.deb`)
	m.run("systemctl start --no-block docker; systemctl start yacron2")
	m.expect("systemctl is-active docker yacron2", "activating\nactive")
}
