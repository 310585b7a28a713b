//go:build linux

package hosttest

import (
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// inventory has the hosts of example/ansible/inventory.ini.
var inventory = []string{"yacron-a", "yacron-b", "yacron-c", "web1"}

// ansibleConfig suits machines without terminals, whose host keys are unknown.
const ansibleConfig = `[defaults]
host_key_checking = false
interpreter_python = /usr/bin/python3
[ssh_connection]
pipelining = true
usetty = false
`

// webhook is the Slack URL of the hosts. Nothing listens there.
const webhook = "http://127.0.0.1:9/secret-webhook"

// controller is the machine that runs Ansible. Its bridge connects the hosts to each other, and to nothing else.
type controller struct{ *machine }

func bootController(t *testing.T) controller {
	c := controller{boot(t)}
	c.shell = shellInNamespacesOf(c.pid, 10*time.Minute) // for a whole run of the playbook
	c.ip("link add lan up type bridge")
	c.ip("address add 192.0.2.100/24 dev lan")
	c.addHostNames()
	c.write("/etc/ansible/ansible.cfg", ansibleConfig)
	c.run("ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519")
	for _, name := range []string{"playbook.yml", "inventory.ini", "jobs.yaml", "problems.yaml"} {
		c.copy(sourceTree+"/example/ansible/"+name, "/root/"+name)
	}
	return c
}

// ip configures the network of the machine.
func (m *machine) ip(format string, values ...any) {
	m.t.Helper()
	args := []string{"--net", "--target", strconv.Itoa(m.pid), testutil.Program(m.t, "ip", "iproute2")}
	args = append(args, strings.Fields(fmt.Sprintf(format, values...))...)
	if out, err := exec.Command("nsenter", args...).CombinedOutput(); err != nil {
		m.t.Fatalf("nsenter %q failed: %v\n%s", args, err, out)
	}
}

func (m *machine) addHostNames() {
	for i, name := range inventory {
		m.run(fmt.Sprintf("echo 192.0.2.%d %s >>/etc/hosts", i+1, name))
	}
}

// bootHost connects a fresh machine as a host of the inventory.
func (c controller) bootHost(index int) *machine {
	m := boot(c.t)
	c.ip("link add %s up master lan type veth peer name eth0 address 02:00:00:00:00:%02x netns %d", inventory[index], index+1, m.pid)
	m.ip("address add 192.0.2.%d/24 dev eth0", index+1)
	m.ip("link set eth0 up")
	m.addHostNames()
	m.write("/root/.ssh/authorized_keys", c.run("cat /root/.ssh/id_ed25519.pub"))
	m.run("systemctl start ssh")
	return m
}

// play runs the playbook, and returns its output.
func (c controller) play(options string, wantSuccess bool) string {
	c.t.Helper()
	script := "cd /root; rm -rf .ansible/cp; ansible-playbook -i inventory.ini playbook.yml -e yacron2_package=yacron2.deb -e yacron2_slack_url=" + webhook + " " + options
	out, err := c.try(script)
	if (err == nil) != wantSuccess {
		c.t.Fatalf("the playbook with the options %q: want success to be %v:\n%s", options, wantSuccess, out)
	}
	return out
}

func TestAnsiblePlaybook(t *testing.T) {
	const healthy = "yacron2 members | grep '3 of 3 voters' && yacron2 status"
	c := bootController(t)
	var hosts []*machine
	for i := range inventory {
		hosts = append(hosts, c.bootHost(i))
	}
	survivor := hosts[1]
	output := c.play("-vvv --diff", true)
	survivor.await(healthy)
	expectNoSecrets(t, output, hosts)
	survivor.run("grep 'fold: true' /etc/yacron2.d/problems.yaml; yacron2 report test 2>&1 | grep 'onProblem *slack'")
	survivor.await(`yacron2 run sitemap -node owner -wait -format=json | grep '"node": "web1"'`)

	if out := c.play("", true); strings.Count(out, "changed=0") != len(inventory) {
		t.Errorf("the second run has changed something:\n%s", out)
	}

	testUpgrade(c, hosts[:3], hosts[3])
	survivor.await(healthy)

	hosts[0].run("systemctl stop yacron2")
	c.ip("link delete %s", inventory[0])
	rebuilt := c.bootHost(0)
	for _, options := range []string{"--limit yacron-a", "", "-v"} { // The first run fails in init, and the others in join.
		if out := c.play(options, false); !strings.Contains(out, "invite -replace yacron-a") {
			t.Errorf("the error does not explain how the rebuilt voter returns:\n%s", out)
		}
		rebuilt.expect("ls /etc/yacron2.d", "agent.yaml")
	}

	pid := survivor.agentPID()
	c.run("sed -i s/invoices/reminders/ /root/jobs.yaml")
	c.play("-e yacron2_replace=yacron-a", true)
	rebuilt.await(healthy)
	survivor.run("yacron2 job show reminders")
	if survivor.agentPID() != pid {
		t.Error("a change of the jobs has restarted the agent")
	}
}

// expectNoSecrets checks the playbook's output and the journals of the hosts.
func expectNoSecrets(t *testing.T, output string, hosts []*machine) {
	t.Helper()
	tokenPrefix := hosts[0].run("yacron2 cluster invite unused 2>/dev/null | cut -c 1-12")
	texts := map[string]string{"the output": output}
	for i, host := range hosts {
		host.run("journalctl | grep -q 'ansible.*Invoked with'")
		texts["the journal of "+inventory[i]] = host.run("journalctl --all")
	}
	for place, text := range texts {
		assert.NotContains(t, text, tokenPrefix, "%s should not contain a join token", place)
		assert.NotContains(t, text, webhook, "%s should not contain the webhook", place)
	}
}

// testUpgrade checks that the playbook leaves the other voters alone if one voter's upgrade fails, and that a later
// run completes each upgrade that an agent has refused.
func testUpgrade(c controller, voters []*machine, worker *machine) {
	const version = "dpkg-query --show --showformat '${Version}' yacron2"
	const quorumCheck = `TASK \[Wait until.*\n(FAILED - RETRYING.*\n)*ok: `
	// As text, the newer version sorts before the older one.
	c.run(`cd /root; dpkg-deb --raw-extract yacron2.deb newer; sed -i 's/^Version: .*/Version: 9.10.0/' newer/DEBIAN/control
		rm newer/DEBIAN/conffiles; dpkg-deb --build -Znone newer yacron2.deb`) // dpkg-deb rejects the blank line in conffiles

	voters[0].write("/etc/yacron2.d/bad.yaml", "surprise: 1")
	worker.write("/etc/yacron2.d/bad.yaml", "surprise: 1")
	for _, run := range []string{"first", "second"} {
		assert.Contains(c.t, c.play("", false), "upgrade refused", "the %s run should say why the old agent stays", run)
		voters[1].expect(version, "9.8.7")
	}

	pid := voters[0].agentPID()
	voters[0].run("rm /etc/yacron2.d/bad.yaml")
	assert.Regexp(c.t, `changed: \[yacron-a\]\s+`+quorumCheck+`\[yacron-a\](?s:.*)changed: \[yacron-b\]\s+.*\s+ok: \[yacron-b\]\s+`+
		quorumCheck+`\[yacron-b\](?s:.*)changed: \[yacron-c\]`,
		c.play("", false), "the playbook should wait for each voter before it upgrades the next one") // The worker still refuses.
	for _, voter := range voters {
		voter.expect(version, "9.10.0")
		voter.run(runsInstalled)
	}
	assert.Equal(c.t, pid, voters[0].agentPID(), "process of the agent, which should be upgraded in place")

	worker.run("rm /etc/yacron2.d/bad.yaml")
	voters[0].run("systemctl stop yacron2") // The playbook must start this voter instead of waiting for its quorum.
	assert.Regexp(c.t, quorumCheck+`\[yacron-b\]`, c.play("", true),
		"the playbook should check the quorum of a voter that it has not changed")
	worker.run(runsInstalled)
}
