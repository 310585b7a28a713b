package doctest

import (
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func TestJobsAndAlertsOfTeams(t *testing.T) {
	m := newHost(t, testcluster.Binary(t))
	accept := func(w http.ResponseWriter, _ int) { _, _ = io.WriteString(w, "ok") }
	billing, others := webhooktest.New(t, accept), webhooktest.New(t, accept)
	blocks := readSections(t, "alerts.md", "Label the jobs", "Work with one team's jobs")
	replaceText(blocks, "https://hooks.slack.com/services/BILLING", billing.URL)
	replaceText(blocks, "https://hooks.slack.com", others.URL)
	m.follow(host, blocks...)
	assert.Len(t, billing.Bodies(), 1, "messages to the billing team")
	assert.Empty(t, others.Bodies(), "messages to the other channels")
}

func TestDeployScripts(t *testing.T) {
	testutil.Long(t, "it follows a page with an agent, and needs ssh-keygen and Python")
	testutil.Program(t, "/usr/bin/python3", "python3")
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t), "production")
	m.follow(workstation, block{text: `ssh-keygen -q -t ed25519 -N "" -f deploy-key; export YACRON2_HTTP_ADDR=ssh://production`})
	m.distribute("/etc/yacron2/signers", readFile(t, m.path(workstation, "deploy-key.pub")))
	m.configure(block{text: "# /etc/yacron2.d/apply.yaml\napply: {signers: /etc/yacron2/signers}\n"})
	m.agentOptions = []string{"-node-name", "production"}
	m.start("production")
	blocks := readBlocks(t, "scripts.md")
	replaceText(blocks, "/usr/bin/env", "/bin/env    ") // The machines have their own /usr/bin. The spaces keep the file's size.
	m.follow(workstation, blocks...)
}

func TestStagingAndProduction(t *testing.T) {
	testutil.Long(t, "it follows a page with two agents, and needs ssh-keygen")
	t.Parallel()
	sites := []string{"staging", "production"}
	m := newMachines(t, testcluster.Binary(t), sites...)
	m.follow(workstation, block{text: `ssh-keygen -q -t ed25519 -N "" -f deploy-key`})
	m.distribute("/etc/yacron2/signers", readFile(t, m.path(workstation, "deploy-key.pub")))
	m.configure(block{text: "# /etc/yacron2.d/apply.yaml\napply: {signers: /etc/yacron2/signers}\n"})
	for _, site := range sites {
		m.agentOptions = []string{"-node-name", site}
		m.start(site)
	}
	m.follow(workstation, readSections(t, "apply.md", "Write the settings of each environment", "Deploy to staging, then to production")...)
}
