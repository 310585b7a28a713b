//go:build linux

package hosttest

import "testing"

// A boot is expensive, so the checks share one guest.
func TestGuest(t *testing.T) {
	g := bootGuest(t)
	m := g.machine(t)
	m.expect("stat -fc %T /sys/fs/cgroup", "cgroup2fs")
	m.run("systemctl enable --now docker yacron2")
	m.run(`mkdir -p /image/bin /image/tmp; cp /usr/bin/{busybox,yacron2} /image/bin
		/image/bin/busybox --install /image/bin; tar -cC /image . | docker import - test`)

	t.Run("memoryLimit", func(t *testing.T) { checkMemoryLimit(g.machine(t)) })
	t.Run("cpuLimit", func(t *testing.T) { checkCPULimit(g.machine(t)) })
	t.Run("limits after a restart", func(t *testing.T) { checkLimitsAfterRestart(g.machine(t)) })
	t.Run("agent in a container", func(t *testing.T) { checkAgentInContainer(g.machine(t)) })
	t.Run("reboot", func(t *testing.T) { checkReboot(g, g.machine(t)) })
	t.Run("limits without root", func(t *testing.T) {
		m := g.machine(t)
		m.write("/etc/systemd/system/yacron2.service.d/user.conf", "[Service]\nUser=daemon\n")
		m.run("systemctl daemon-reload")
		checkMemoryLimit(m)
		checkCPULimit(m)
	})
}

// configure restarts the agent with new jobs.
func (m *machine) configure(jobs string) {
	m.t.Helper()
	m.write("/etc/yacron2.d/jobs.yaml", jobs)
	m.run("systemctl reset-failed yacron2; systemctl restart yacron2") // systemd limits the rate of starts
}

func checkMemoryLimit(m *machine) {
	m.configure(`
jobs:
  - {name: small, schedule: manual, memoryLimit: 32M, command: "dd if=/dev/zero bs=8M count=1 | wc -c"}
  - {name: large, schedule: manual, memoryLimit: 32M, command: "dd if=/dev/zero bs=100M count=1 | wc -c"}
`)
	m.run("yacron2 run -wait small")
	m.run("! yacron2 run -wait large")
	m.run("yacron2 job history large | grep 'failure .*out of memory'")
}

// The job spins until the kernel has throttled it.
func checkCPULimit(m *machine) {
	m.configure(`
jobs:
  - name: spin
    schedule: manual
    cpuLimit: 0.1
    executionTimeout: 1m
    captureStdout: true
    command: |
      cd /sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup)
      until grep -q '^nr_throttled [1-9]' cpu.stat; do :; done
      cat cpu.max
`)
	m.run("yacron2 run -wait spin")
	m.expect("yacron2 job logs spin 2>/dev/null", "10000 100000")
}

// growScript takes 30 MiB, and another 30 MiB once /run/grow exists. It notes its progress in /run.
const growScript = `
sub take { vec($held[@held], 1048000, 8) = 1 for 1 .. 30 }
sub note { open my $file, ">", "/run/$ARGV[0].$_[0]" }
take; note "ready";
sleep 1 until -e "/run/grow";
take; note "survived";
`

func checkLimitsAfterRestart(m *machine) {
	m.write("/grow", growScript)
	m.configure(`
jobs:
  - {name: adopted, schedule: manual, memoryLimit: 48M, command: "perl /grow adopted"}
  - {name: background, schedule: manual, memoryLimit: 48M, command: "perl /grow background >/dev/null 2>&1 &"}
`)
	m.run("yacron2 run adopted; yacron2 run -wait background")
	m.await("ls /run/{adopted,background}.ready")
	m.run("systemctl restart yacron2; touch /run/grow")
	m.await("! pgrep -x perl")
	m.expect("find /run -maxdepth 1 -name '*.survived'", "")
	m.await("yacron2 job history adopted | grep 'failure .*out of memory'")
}

// Under Docker's seccomp filter, the agent ends a step with its own process group, and stops without being killed.
func checkAgentInContainer(m *machine) {
	m.write("/container/agent.yaml", `
web: {listen: [unix:///tmp/api.sock]}
jobs: [{name: import, schedule: manual, command: "/usr/bin/timeout 1h /bin/sleep 3600 && echo done"}]
`)
	m.run(`docker run --detach --name agent --network none -e YACRON2_HTTP_ADDR=unix:///tmp/api.sock \
		-v /container:/config:ro -v /usr:/usr:ro -v /lib:/lib:ro -v /lib64:/lib64:ro test /bin/yacron2 agent -config-dir /config`)
	m.await("docker exec agent yacron2 run import")
	step := m.await("pgrep -fx '/bin/sleep 3600'")
	m.run("docker exec agent yacron2 cancel import")
	m.await("! kill -0 " + step)
	m.run("docker stop agent")
	m.expect("docker wait agent", "0")
}

// A reboot waits for a job whose container needs Docker, but not for the server of a crontab.
func checkReboot(g *guest, m *machine) {
	m.write("/etc/cron.d/server", "@reboot root sh -c 'echo $$ >>/run/servers; exec sleep infinity'\n")
	m.configure(`
crontabs: {system: [/etc/cron.d]}
onProblem: {report: {shell: {command: "echo alert >>/var/tmp/alerts"}}}
jobs:
  - name: import
    schedule: manual
    command: docker run --rm --network none -v /run:/host test sh -c 'touch /host/begun; until [ -e /host/finish ]; do sleep 1; done'
`)
	server := m.await("grep . /run/servers")
	m.run("systemctl stop yacron2; kill -0 " + server + "; systemctl start yacron2")
	m.run("yacron2 job list | grep '^server:.*running'")
	m.expect("cat /run/servers", server)

	m.run("yacron2 run import")
	m.await("test -e /run/begun")
	m.run("systemctl reboot")
	m.await(`systemctl status yacron2 | grep 'Status: "stopping: waiting for import"'`)
	m.expect("systemctl is-active docker", "active")
	m.run("touch /run/finish")
	g.awaitBoot(m.t)

	m.await("test -s /run/servers && systemctl is-active yacron2")
	m.run("yacron2 job history import | grep success")
	m.run("yacron2 job history $(yacron2 job list | grep -o '^server:[^ ]*') | grep 'the agent was stopped'")
	m.expect("yacron2 status | head -n 1", "All is well.")
	m.run("test ! -e /var/tmp/alerts")
}
