//go:build linux

package hosttest

import "testing"

func TestRebootJobsRunOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ user, config string }{
		"with a dataDir":    {"root", "dataDir: /var/lib/yacron2\n"},
		"without a dataDir": {"root", ""},
		"as another user":   {"daemon", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := installed(t)
			m.write("/etc/systemd/system/yacron2.service.d/user.conf", "[Service]\nUser="+c.user+"\n")
			m.write("/etc/yacron2.d/agent.yaml", c.config+`
web: {listen: [unix:///run/yacron2/api.sock]}
crontabs: {system: [/etc/boot.crontab]}
jobs: [{name: tick, schedule: "* * * * * * *", command: "echo >>/run/ticks"}]
`)
			m.write("/etc/boot.crontab", "@reboot "+c.user+" echo ran >>/tmp/boots\n")
			m.run("install -m 666 /dev/null /run/ticks; systemctl daemon-reload; systemctl start yacron2")
			m.await("test -s /tmp/boots")
			for _, restart := range []string{"systemctl restart yacron2", "systemctl stop yacron2; systemctl start yacron2"} {
				m.run(restart + "; yacron2 job list")
				m.awaitTicks()
				m.expect("cat /tmp/boots", "ran")
			}
		})
	}
}

func TestStartsAfterWhatCronStartsAfter(t *testing.T) {
	t.Parallel()
	installed(t).expect(`after() { systemctl show --property After --value $1 | xargs -n 1 | sort; }
		comm -23 <(after cron) <(after yacron2)`, "")
}
