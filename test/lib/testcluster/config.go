package testcluster

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Settings is the content of a node's cluster.yaml.
type Settings struct {
	NodeName string
	Listen   string   // of the cluster listener, host:port
	Address  string   // host:port in the peer lists of the other nodes; "" is Listen
	APIPort  int      // on 127.0.0.1
	Socket   string   // of the API, instead of a port; a path
	Peers    []string // host:port of every other node

	Tags         []string
	ElectLeader  bool
	Distribution string // omitted if zero, as are the next two
	Interval     int    // seconds
	DriftAfter   int    // rounds
	OnTrouble    string // the hook, on one line; omitted if empty

	// Web holds additional keys of the web section, one per line, without indentation.
	Web string
	// Token is the bearer token of the node's client.
	Token string

	// Store holds the unindented YAML of a cluster section with a store backend; "" selects gossip.
	Store string
	// DataDir is the node's data directory; "" for none.
	DataDir string
	// Alone leaves the cluster section out.
	Alone bool
	// Advertises writes advertise instead of tls and peers.
	Advertises bool
	// Confined is for a confined worker, which has no addresses, tls or peers.
	Confined bool
}

// API returns the base URL of the node's HTTP interface.
func (s Settings) API() string {
	if s.Socket != "" {
		return "unix://" + s.Socket
	}
	return "http://" + loopback(s.APIPort)
}

// PeerAddress returns the host:port at which the other nodes reach this one.
func (s Settings) PeerAddress() string { return cmp.Or(s.Address, s.Listen) }

// yaml returns the settings as a configuration file. The certificates are in the directory tls.
func (s Settings) yaml(tls string) string {
	var b strings.Builder
	line := func(indent int, key, value string) {
		fmt.Fprintf(&b, "%s%s: %s\n", strings.Repeat("  ", indent), key, value)
	}
	b.WriteString("web:\n  listen:\n    - " + strconv.Quote(s.API()) + "\n")
	for key := range strings.Lines(s.Web) {
		b.WriteString("  " + strings.TrimSuffix(key, "\n") + "\n")
	}
	line(0, "dataDir", strconv.Quote(s.DataDir))
	if s.Alone {
		return b.String()
	}
	b.WriteString("cluster:\n")
	line(1, "nodeName", strconv.Quote(s.NodeName))
	if len(s.Tags) > 0 {
		line(1, "tags", "["+strings.Join(s.Tags, ", ")+"]")
	}
	if s.OnTrouble != "" {
		line(1, "onTrouble", s.OnTrouble)
	}
	if s.Store != "" {
		for l := range strings.Lines(s.Store) {
			b.WriteString("  " + l)
		}
		return b.String() + "\n"
	}
	line(1, "electLeader", strconv.FormatBool(s.ElectLeader))
	if s.Distribution != "" {
		line(1, "distribution", s.Distribution)
	}
	if s.Interval != 0 {
		line(1, "interval", strconv.Itoa(s.Interval))
	}
	if s.DriftAfter != 0 {
		line(1, "driftAfter", strconv.Itoa(s.DriftAfter))
	}
	if s.Confined {
		line(1, "confined", "true")
		return b.String()
	}
	line(1, "listen", strconv.Quote(s.Listen))
	if s.Advertises {
		line(1, "advertise", strconv.Quote(s.PeerAddress()))
		return b.String()
	}
	b.WriteString("  tls:\n")
	line(2, "ca", strconv.Quote(filepath.Join(tls, "ca.pem")))
	line(2, "cert", strconv.Quote(filepath.Join(tls, "node.pem")))
	line(2, "key", strconv.Quote(filepath.Join(tls, "node-key.pem")))
	if len(s.Peers) == 0 {
		line(1, "peers", "[]")
		return b.String()
	}
	b.WriteString("  peers:\n")
	for _, host := range s.Peers {
		b.WriteString("    - host: " + strconv.Quote(host) + "\n")
	}
	return b.String()
}

// Job is one job of a configuration.
type Job struct {
	Name     string
	Schedule string // "" fires every second
	After    string // the job before it in its chain; it has no schedule then
	Policy   string // "" leaves clusterPolicy out
	Command  string // for the shell
	Script   string // replaces Command
	More     string // additional keys, one per line, without indentation
}

// EverySecond is the schedule that fires every second.
const EverySecond = "* * * * * * *"

// Jobs returns a configuration file with the given jobs.
func Jobs(jobs ...Job) string {
	var b strings.Builder
	b.WriteString("jobs:\n")
	for _, j := range jobs {
		if j.Schedule == "" {
			j.Schedule = EverySecond
		}
		fmt.Fprintf(&b, "  - name: %s\n", strconv.Quote(j.Name))
		if j.After != "" {
			fmt.Fprintf(&b, "    after: [%s]\n", strconv.Quote(j.After))
		} else {
			fmt.Fprintf(&b, "    schedule: %s\n", strconv.Quote(j.Schedule))
		}
		if j.Script != "" {
			fmt.Fprintf(&b, "    script: %s\n", strconv.Quote(j.Script))
		} else {
			fmt.Fprintf(&b, "    command: %s\n", strconv.Quote(j.Command))
		}
		if j.Policy != "" {
			fmt.Fprintf(&b, "    clusterPolicy: %s\n", j.Policy)
		}
		for line := range strings.Lines(j.More) {
			b.WriteString("    " + line)
		}
		b.WriteString("\n")
	}
	return b.String()
}

// WriteConfig writes the node's current settings. A running agent applies them at its next reload.
func (n *Node) WriteConfig() {
	n.tb.Helper()
	n.WriteFile("cluster.yaml", n.yaml(n.tlsDir()))
}

// WriteFile writes a file in the node's configuration directory.
func (n *Node) WriteFile(name, content string) {
	n.tb.Helper()
	n.write(filepath.Join(n.ConfigDir(), name), content)
}

// WriteJobs replaces the node's jobs.
func (n *Node) WriteJobs(jobs ...Job) {
	n.tb.Helper()
	n.WriteFile("jobs.yaml", Jobs(jobs...))
}

// write replaces a file atomically, so that an agent never reads a partial file.
func (n *Node) write(path, content string) {
	n.tb.Helper()
	fresh := filepath.Join(n.dir, "fresh")
	testutil.Must(n.tb, os.WriteFile(fresh, []byte(content), 0o600))
	testutil.Must(n.tb, os.Rename(fresh, path))
}
