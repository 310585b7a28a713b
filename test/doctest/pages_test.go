package doctest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m, 6)) }

func TestCluster(t *testing.T) {
	t.Parallel()
	buildCluster(t, testcluster.Binary(t), readClusterWithJobs(t))
}

func TestPipelineOnThreeNodes(t *testing.T) {
	testutil.Long(t, "it builds a cluster")
	t.Parallel()
	m := newMachines(t, testcluster.Binary(t))
	m.follow(workstation, readClusterWithJobs(t)...)
	inbox := t.TempDir()
	file := readSection(t, "chains.md", "Wait for a file")[:1]
	replaceText(file, "# /etc/yacron2.d/", "# jobs/")
	replaceText(file, "/var/tmp", inbox)
	replaceText(file, "    after: await-orders\n", "    after: await-orders\n    nodes: [yacron-c]\n")
	m.follow(workstation, file[0], block{text: "yacron2 apply -key deploy-key -auto-approve jobs; yacron2 chain run await-orders"})
	m.follow(workstation, block{text: "yacron2 status", prints: regexp.MustCompile(`(?s)All is well.*waiting +await-orders\n +not ready`)})

	round, err := m.client(nodes[0]).Chain(t.Context(), "await-orders", time.Time{})
	testutil.Must(t, err)
	orders := "orders-" + round.Firing.UTC().Format(time.DateOnly) + ".csv"
	testutil.Must(t, os.WriteFile(filepath.Join(inbox, orders), []byte("apples\npears\n"), 0o600))
	passed := regexp.MustCompile(`(?s)State +succeeded.*load +succeeded +yacron-c.*announce +ROWS +from load, required +2`)
	m.follow(workstation, block{text: "yacron2 chain show await-orders", prints: passed})
}

// replaceText adapts a name or an address in the blocks to the test.
func replaceText(blocks []block, from, to string) {
	for i := range blocks {
		blocks[i].text = strings.ReplaceAll(blocks[i].text, from, to)
	}
}

func TestCertificates(t *testing.T) {
	t.Parallel()
	c := buildByHand(t)
	oldCA := readFile(t, c.path(workstation, "tls/ca.pem"))
	for _, b := range slices.DeleteFunc(readBlocks(t, "certificates.md"), setsUp) {
		c.follow(workstation, b)
		c.awaitAgreement("gossip")
	}
	c.awaitFiring()
	for _, node := range nodes {
		if strings.Contains(readFile(t, c.path(node, "/etc/yacron2/tls/ca.pem")), oldCA) {
			t.Errorf("%s still trusts the old CA", node)
		}
	}
}

func TestUpgrade(t *testing.T) {
	testutil.Long(t, "it builds the previous release")
	t.Parallel()
	setUp := slices.Concat(readClusterWithJobs(t), readSection(t, "fleets.md", "2. Add the web servers")[:2])
	replaceText(setUp, version.Version, testcluster.PreviousVersion)
	namedJob := regexp.MustCompile(`(?m)^  ([\w-]+):`)
	for i, b := range setUp {
		if strings.Contains(b.text, "\njobs:\n") { // The previous release needs a list.
			setUp[i].text = namedJob.ReplaceAllString(b.text, "  - name: $1")
		}
	}
	replaceText(setUp, "ssh://yacron-a", "unix://$ROOT/yacron-a//run/yacron2/api.sock") // That release has no ssh:// addresses.
	c := buildCluster(t, testcluster.PreviousBinary(t), setUp, "web1", "web2")
	c.unpackArchive(workstation)
	c.follow(workstation, readSection(t, "upgrade.md", "Upgrade one node at a time")...)
	c.awaitAgreement("gossip")
	c.awaitFiring()
	for _, node := range nodes {
		got, err := c.client(node).Version(t.Context())
		testutil.Must(t, errors.Join(err, testcluster.Expect("the version of "+node, got, version.Version)))
	}
}

// unpackArchive puts the binary under test where an upgrade expects the new version.
func (m *machines) unpackArchive(machine string) {
	path := m.path(machine, "yacron2_"+version.Version+"_linux_amd64/yacron2")
	testutil.Must(m.t, os.Symlink(testcluster.Binary(m.t), path))
}

func TestBackends(t *testing.T) {
	testutil.Long(t, "it starts a cluster and a server for each store")
	t.Parallel()
	stores := map[string]func(*machines){"etcd": startEtcd, "Kubernetes": startKubernetes, "Consul": startConsul}
	for heading, start := range stores {
		t.Run(heading, func(t *testing.T) {
			t.Parallel()
			c := buildCluster(t, testcluster.Binary(t), readClusterWithJobs(t))
			start(c.machines)
			otherStore := func(b block) bool { return stores[b.heading] != nil && b.heading != heading }
			blocks := slices.DeleteFunc(readBlocks(t, "backends.md"), otherStore)
			replaceText(blocks, "backend etcd", "backend "+strings.ToLower(heading))
			c.follow(workstation, blocks...)
			c.awaitAgreement(strings.ToLower(heading))
			c.awaitFiring()
		})
	}
}

func startEtcd(m *machines) {
	etcd := realstore.StartEtcd(m.t, realstore.EtcdOptions{TLS: true})
	m.addresses["https://etcd-0.example.org:2379"] = etcd.Endpoints()[0]
	m.addresses["https://etcd-1.example.org:2379"] = etcd.Endpoints()[0]
	files := etcd.Certificates.Client(m.t, "yacron2")
	m.distribute("/etc/yacron2/etcd-ca.pem", readFile(m.t, files.CA))
	m.distribute("/etc/yacron2/etcd-client.pem", readFile(m.t, files.Cert))
	m.distribute("/etc/yacron2/etcd-client-key.pem", readFile(m.t, files.Key))
}

func startKubernetes(m *machines) {
	n := realstore.StartAPIServer(m.t).Namespace(m.t)
	token := n.Account(m.t, "agent", realstore.LeaderRules("yacron2-leader")...)
	m.distribute("/etc/yacron2/kubeconfig", readFile(m.t, n.Kubeconfig(m.t, n.Server.URL, token)))
}

func startConsul(m *machines) {
	m.addresses["https://consul.example.org:8501"] = realstore.StartConsul(m.t, realstore.ConsulOptions{}).URL
}

// cluster is the result of a page, with an extra Leader job that fires every second.
type cluster struct {
	*machines
	journal testcluster.Journal
}

func setsUp(b block) bool { return b.heading == "Set up the nodes" }

// buildByHand follows the beginning of certificates.md.
func buildByHand(t *testing.T) cluster {
	return buildCluster(t, testcluster.Binary(t), slices.DeleteFunc(readBlocks(t, "certificates.md"), func(b block) bool { return !setsUp(b) }))
}

func buildCluster(t *testing.T, binary string, blocks []block, workers ...string) cluster {
	testutil.LongCluster(t)
	m := newMachines(t, binary, workers...)
	c := cluster{m, testcluster.Journal(m.path(workstation, "journal"))}
	c.distribute("/etc/yacron2.d/tick.yaml", fmt.Sprintf(`jobs: [{name: tick, schedule: "* * * * * * *", command: %q}]`, c.journal.Write()))
	c.follow(workstation, blocks...)
	c.awaitAgreement("gossip")
	c.awaitFiring()
	return c
}

// awaitAgreement waits until every node has a quorum on the backend, and no problems.
func (c cluster) awaitAgreement(backend string) {
	for _, node := range nodes {
		client := c.client(node)
		c.await(node+" is healthy", func() error {
			view, err := client.Cluster(c.t.Context())
			return errors.Join(err, testcluster.Expect("backend", view.Backend, backend),
				testcluster.Expect("quorate", view.Quorate, true),
				testcluster.Expect("troubles", strings.Join(view.Troubles, "; "), ""))
		})
	}
}

// awaitVotes waits until all nodes count for the quorum.
func (c cluster) awaitVotes() {
	client := c.client(nodes[0])
	c.await("all nodes have a vote", func() error {
		view, err := client.Cluster(c.t.Context())
		return errors.Join(err, testcluster.Expect("agreeing", view.Agreeing, len(nodes)))
	})
}

// awaitFiring waits for a new firing to run, and checks that none has run twice.
func (c cluster) awaitFiring() {
	now := time.Now()
	c.await("a firing", func() error {
		entries, err := c.journal.Read()
		if twice := entries.Duplicates(); len(twice) > 0 {
			c.t.Fatalf("firings that ran twice: %v", twice)
		}
		return errors.Join(err, testcluster.Expect("ran", len(entries.Between(now, now.Add(time.Hour))) > 0, true))
	})
}
