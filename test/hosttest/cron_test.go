//go:build linux

package hosttest

import (
	"strings"
	"testing"
)

// inCronsPlace makes the agent read the crontabs of the machine.
const inCronsPlace = "crontabs: {system: [/etc/crontab, /etc/cron.d], users: /var/spool/cron/crontabs}\n"

// probe prints what a job inherits.
const probe = `
echo "environment $HOME $LOGNAME $SHELL $PATH $FOO $LANG"
echo "directory $PWD"
echo "account $(id -un) $(id -Gn)"
echo "input $(tr '\n' ,)"
echo "umask $(umask)"
echo "limits $(ulimit -Sn) $(ulimit -Hn) $(ulimit -u) $(nice)"
echo end
`

// The jobs use @reboot, so that the test need not wait for the next minute.
func TestJobsRunAsUnderCron(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/cron.yaml", inCronsPlace)
	m.write("/usr/local/bin/probe", probe)
	m.write("/etc/security/limits.conf", "alice soft nofile 2000\nalice hard nofile 3000\n@users hard nproc 200\nalice - priority 5\n")
	m.run(`useradd --create-home expired
		echo '@reboot touch /tmp/expired' | crontab -u expired -
		usermod --expiredate 1 expired
		useradd --create-home --groups users alice
		echo FOO=bar >/etc/environment
		echo LANG=C.UTF-8 >/etc/default/locale
		echo '@reboot bash /usr/local/bin/probe%a%b' | crontab -u alice -`)
	const mail = `grep -qx end /var/mail/alice; sed -n '/^environment/,/^end/p' /var/mail/alice; : >/var/mail/alice`

	m.run("systemctl start cron")
	want := m.await(mail)
	if !strings.Contains(want, "limits 2000 3000 200 5") {
		t.Fatalf("cron ignores limits.conf:\n%s", want)
	}
	m.await("journalctl --identifier CRON | grep 'account expired has expired'") // a short process may be logged without its unit
	m.run("yacron2 validate 2>&1 | grep 'cron is running'")

	m.run("systemctl stop cron; rm /run/crond.reboot; systemctl start yacron2")
	if got := m.await(mail); got != want {
		t.Errorf("under the agent:\n%s\nunder cron:\n%s", got, want)
	}
	m.await("yacron2 job history expired:touch | grep failure")
	m.run("test ! -e /tmp/expired")
}

func TestCrontabCommandApplies(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/cron.yaml", inCronsPlace)
	m.run("useradd --create-home alice; systemctl start yacron2")

	m.run("echo '@yearly true' | runuser -u alice crontab -")
	m.await("yacron2 job list | grep ^alice:")
	m.run("runuser -u alice -- crontab -r")
	m.await(`jobs=$(yacron2 job list); [[ $jobs != *alice:* ]]`)

	m.write("/etc/cron.daily/probe", "#!/bin/sh\necho daily ran\n")
	m.run("chmod +x /etc/cron.daily/probe; yacron2 run crontab:cron.daily")
	m.await("grep 'daily ran' /var/mail/*")
}
