package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/bind"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/shell"
)

const (
	defaultClusterPort = "9443"
	portWait           = 5 * time.Second
	nothingNeeded      = "This node is already a member of a cluster. Nothing was changed.\n"
)

// nodeSetup is what "cluster init" and "cluster join" have in common.
type nodeSetup struct {
	base.Source
	name, advertise, listen string
	ifNeeded                bool
	confined                bool // the token is for a confined worker

	cfg      *config.Config   // as it is before
	port     string           // to listen on
	dataDir  string           // of the agent
	identity *roster.Identity // that dataDir has; nil: none, or a damaged one

	signers []byte // the file for a new apply section
	applyID string // its key cluster; may be ""
	applies bool   // there is to be such a section
}

func nodeSetupFlags(c *base.Command) *nodeSetup {
	s := new(nodeSetup)
	s.Account = c.Account
	c.Flags.List(&s.ConfigDirs, "config-dir", "`DIR` with the agent's configuration. If repeated, the new file is written to the last directory. Default: "+strings.Join(c.ConfigDirs, ", or else ")+".")
	c.Flags.StringVar(&s.DataDir, "data-dir", "", "`DIR` in which to store the node's key and the member list. Needed if the configuration has no dataDir, and the agent runs with -data-dir or under a different account.")
	c.Flags.StringVar(&s.name, "name", "", "`NAME` of this node. The default is the host name.")
	c.Flags.StringVar(&s.advertise, "advertise", "", "`HOST:PORT` at which the other nodes reach this one. The default is an address of this machine, with port "+defaultClusterPort+".")
	c.Flags.StringVar(&s.listen, "listen", "", "`HOST:PORT` to listen on. The default is all addresses, with the port of -advertise.")
	c.Flags.BoolVar(&s.ifNeeded, "if-needed", false, "Succeed without a change if this node is a member already.")
	return s
}

// prepare reads the configuration and the data directory, and fills in the defaults. It changes nothing.
func (s *nodeSetup) prepare(c *base.Command) (err error) {
	c.Args = nil // they name no files
	load := agent.Load
	if s.applies {
		load = agent.LoadBeforeApply
	}
	if s.cfg, err = s.Load(c, load); err != nil {
		return err
	}
	if s.dataDir = s.DataDirFor(s.cfg); s.dataDir == "" {
		return base.Failf("a node needs a dataDir for its key and the member list").
			WithHint("set dataDir to a directory or use -data-dir, and restart the agent if it runs")
	}
	// A damaged file is replaced, but any other file may hold the key of a member.
	if s.identity, err = roster.Find(s.dataDir); err != nil && !errors.Is(err, roster.ErrDamaged) {
		return err
	}
	if net.ParseIP(s.advertise) != nil || s.advertise != "" && !strings.Contains(s.advertise, ":") {
		s.advertise = net.JoinHostPort(s.advertise, defaultClusterPort)
	}
	if section := s.cfg.Cluster; section != nil {
		return s.follow(section)
	}
	if s.name == "" {
		if s.name, err = os.Hostname(); err != nil {
			return base.Failf("cannot read the host name: %v", err).WithHint("use -name")
		}
	}
	if s.advertise == "" && !s.confined {
		if s.advertise = guessAddress(); s.advertise == "" {
			return base.Failf("this machine has no address that other nodes could reach").WithHint("use -advertise HOST:PORT")
		}
		c.Notef("Guessed that other nodes reach this one at %s. If that address is wrong, use -advertise.", s.advertise)
	}
	check, diags := config.Load(config.Sources{Inline: []config.Inline{{Name: "options.yaml", Text: s.text("")}}})
	if diags.HasErrors() {
		return base.Usagef("%s", diags.Errors()[0].Message)
	}
	s.port = check.Cluster.Gossip.Listen
	return nil
}

// follow takes the settings from a cluster section that is already there.
func (s *nodeSetup) follow(section *config.Cluster) error {
	g := section.Gossip
	if !section.HasRoster() {
		return base.Failf("the configuration already has a cluster section").WithHint("to leave that cluster, remove the section first")
	}
	for _, o := range [][3]string{{"name", s.name, section.NodeName}, {"advertise", s.advertise, g.Advertise}, {"listen", s.listen, g.Listen}} {
		if o[1] != "" && o[2] != "" && o[1] != o[2] { // A confined worker has no addresses.
			return base.Failf("the configuration already has a cluster section, with %s instead of -%s=%s", o[2], o[0], o[1]).WithHint("omit the option, or edit the cluster section")
		}
	}
	s.name, s.advertise, s.port = section.NodeName, g.Advertise, g.Listen
	return nil
}

// guessAddress returns the first global address of this machine, preferably of IPv4; "" if there is none.
func guessAddress() (guess string) {
	addresses, _ := net.InterfaceAddrs() // without any, the caller asks for one
	for _, a := range addresses {
		switch n, ok := a.(*net.IPNet); {
		case !ok || !n.IP.IsGlobalUnicast():
		case n.IP.To4() != nil:
			return net.JoinHostPort(n.IP.String(), defaultClusterPort)
		case guess == "":
			guess = net.JoinHostPort(n.IP.String(), defaultClusterPort)
		}
	}
	return guess
}

// text returns the configuration file.
func (s *nodeSetup) text(distribution string) string {
	text := "# This node's cluster settings. Its key and the member list are in dataDir.\n" +
		"# `yacron2 members` shows the members, and `yacron2 cluster` changes them.\n"
	text += fmt.Sprintf("cluster:\n  nodeName: %q\n", s.name)
	if s.confined {
		text += "  # This worker only connects out to the voters, which also assign its tags.\n  confined: true\n"
	} else {
		text += fmt.Sprintf("  # The address at which other nodes reach this node. The agent announces any change.\n  advertise: %q\n", s.advertise)
	}
	if s.listen != "" {
		text += fmt.Sprintf("  listen: %q\n", s.listen)
	}
	return text + render.If(distribution == api.Spread, "  distribution: spread\n")
}

// file returns a path in the configuration directory that is not in use.
func (s *nodeSetup) file(stem, extension string) string {
	dir := s.ConfigDirs[len(s.ConfigDirs)-1]
	for n, name := 2, stem+extension; ; n, name = n+1, fmt.Sprintf("%s-%d%s", stem, n, extension) {
		if _, err := os.Lstat(filepath.Join(dir, name)); err != nil {
			return filepath.Join(dir, name)
		}
	}
}

// bind checks that the configuration file can be written, and opens the node's port. A confined worker has none.
func (s *nodeSetup) bind() (net.Listener, error) {
	if s.cfg.Cluster == nil {
		dir := s.ConfigDirs[len(s.ConfigDirs)-1]
		if err := safefile.Check(dir); err != nil {
			return nil, err
		}
		probe, err := os.CreateTemp(dir, ".yacron2-")
		if err != nil {
			return nil, base.Failf("cannot write to the configuration directory: %v", errors.Unwrap(err))
		}
		if err := errors.Join(probe.Close(), os.Remove(probe.Name())); err != nil {
			return nil, err
		}
	}
	if s.confined {
		return nil, nil
	}
	port, err := net.Listen(bind.TCP(s.port))
	// An agent that has just been removed from its cluster may still hold the port, so retry for a short time.
	for began := time.Now(); err != nil && s.identity != nil && s.cfg.Cluster != nil && time.Since(began) < portWait; {
		<-time.After(portWait / 100)
		port, err = net.Listen(bind.TCP(s.port))
	}
	if err != nil {
		return nil, base.Failf("cannot listen for other nodes: %v", err).WithHint("choose another port with -advertise, or an address with -listen")
	}
	return port, nil
}

// save stores an identity for the owner of the data directory, which need not be the caller.
func (s *nodeSetup) save(id *roster.Identity) error {
	if err := id.Save(s.dataDir); err != nil {
		return err
	}
	info, err := os.Stat(s.dataDir)
	if err != nil {
		return err
	}
	if owner, ok := config.FileOwner(info); ok && os.Geteuid() == 0 {
		return os.Lchown(filepath.Join(s.dataDir, roster.FileName), int(owner), -1)
	}
	return nil
}

// finish writes the configuration file, unless there is a cluster section.
func (s *nodeSetup) finish(c *base.Command, distribution string) error {
	// Nothing is printed until all files are written, because a closed pipe ends the command.
	stdout, printed := c.Stdout, new(bytes.Buffer)
	c.Stdout = printed
	defer func() {
		c.Stdout = stdout
		c.Printf("%s", printed)
	}()

	if err := s.writeApply(c); err != nil {
		return err
	}
	if s.cfg.Cluster == nil {
		if err := s.writeDataDir(c); err != nil {
			return err
		}
		path := s.file("cluster", ".yaml")
		if err := pki.WriteFile(path, []byte(s.text(distribution)), 0o644); err != nil {
			return err
		}
		c.Printf("Wrote %s.\n", path)
	}
	c.Printf("Start the agent. If it is already running with the dataDir %s, it needs no restart.\n", s.dataDir)
	if s.confined {
		return nil
	}
	web := cmp.Or(s.cfg.Web, &config.Web{})
	if web.PrivateSocket == "" && !slices.ContainsFunc(web.Listen, func(l config.Listener) bool { return l.Scheme == "unix" }) &&
		!slices.ContainsFunc(web.Tokens, func(t config.Token) bool { return t.Scope == config.ScopeAdmin }) {
		c.Warnf("to invite and remove nodes here, add unix://%s to web.listen, or a token with the admin scope to web.tokens", base.PackageSocket)
	}
	return nil
}

// writeDataDir adds dataDir to a configuration that lacks it. It gets a file of its own, so that an agent without its
// cluster section still finds the member list, and does not repeat the cluster's jobs.
func (s *nodeSetup) writeDataDir(c *base.Command) error {
	if s.cfg.DataDir != "" || s.cfg.InMemory {
		return nil
	}
	dir, err := filepath.Abs(s.dataDir)
	if err != nil {
		return err
	}
	path := s.file("data-dir", ".yaml")
	text := fmt.Sprintf("# Keep this setting: the directory contains this node's key and the member list.\ndataDir: %q\n", dir)
	if err := pki.WriteFile(path, []byte(text), 0o644); err != nil {
		return err
	}
	c.Printf("Wrote %s.\n", path)
	return nil
}

// readSigners reads the public keys of -signer.
func (s *nodeSetup) readSigners(files []string) error {
	if s.applies = len(files) > 0; s.applies && s.cfg.Apply != nil {
		return base.Failf("the configuration already has an apply section").WithHint("add the key to %s instead", s.cfg.Apply.Signers)
	}
	for _, file := range files {
		keys, err := base.LoadSigners("-signer", file)
		switch {
		case err != nil:
			return err
		case len(keys) == 0:
			return base.Failf("-signer: %s has no key", file)
		}
		for _, k := range keys {
			s.signers = fmt.Appendf(s.signers, "%s%s\n", bytes.TrimSpace(ssh.MarshalAuthorizedKey(k.Key)), render.Prefixed(" ", k.Name))
		}
	}
	return nil
}

// writeApply writes the file of signers and an apply section, unless there is one.
func (s *nodeSetup) writeApply(c *base.Command) error {
	if own := s.cfg.Apply; own != nil || !s.applies {
		if s.applies && !bytes.Equal(own.Text, s.signers) {
			c.Warnf("this node keeps its own apply.signers file, which differs from the cluster's: %s", own.Signers)
		}
		return nil
	}
	signers, section := s.file("signers", ""), s.file("apply", ".yaml")
	text := fmt.Sprintf("# The SSH keys in this file may define the jobs with `yacron2 apply`.\napply:\n  signers: %q\n", filepath.Base(signers))
	if s.applyID != "" {
		text += fmt.Sprintf("  cluster: %q\n", s.applyID)
	}
	if err := safefile.Check(signers); err != nil {
		return err
	}
	if err := pki.WriteFile(signers, s.signers, 0o644); err != nil {
		return err
	}
	c.Printf("Wrote %s and %s.\n", signers, section)
	return pki.WriteFile(section, []byte(text), 0o644)
}

// alreadyMember is the error for a data directory that has a cluster.
func (s *nodeSetup) alreadyMember() error {
	return base.Failf("this node is already a member of a cluster, with %s", s.identity.Roster).
		WithHint("to leave that cluster, run yacron2 cluster remove %s on a member; if no other member remains, stop the agent and delete %s",
			shell.Join(s.identity.Name), filepath.Join(s.dataDir, roster.FileName))
}

// howToRejoin is the advice for a member that has lost its data directory.
func (s *nodeSetup) howToRejoin() string {
	return "if this host was reinstalled, run yacron2 cluster invite -replace " + shell.Join(s.name) +
		" on a voter, and pass the token to yacron2 cluster join here"
}
