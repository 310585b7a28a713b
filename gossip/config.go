package gossip

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-metrics"
	"github.com/hashicorp/memberlist"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/bind"
)

// Config describes one node of a gossip cluster. It is fixed for the lifetime of a Manager,
// except for the fields that SetJobSet, SetTags, SetPeers and Retune replace.
type Config struct {
	// NodeName is the node's stable name, unique in the cluster: 1 to 256 printable
	// characters.
	NodeName string
	// InstanceID uniquely identifies this process: 32 lower-case hex digits. New generates one if it is
	// empty.
	InstanceID string

	// Tags are advertised to peers, for jobs restricted to certain nodes. They total at most 256 characters,
	// counting a space after each. SetTags replaces them.
	Tags []string

	// Listen is the host:port of the listener. Port 0 selects a free port. A confined worker does not listen.
	Listen string
	// Peers are the other nodes as host:port, without repeats. The host must be a
	// name or an address of the peer's certificate.
	Peers []string

	// The PEM files of mutual TLS, read again when they change.
	CAFile, CertFile, KeyFile string
	// VerifyPeerNames refuses clients whose certificate names no configured peer.
	VerifyPeerNames bool
	// Pinned replaces the files if it is not nil.
	Pinned *Pinned
	// Guard is required if Pinned can have confined workers.
	Guard Guard

	// Interval is the time from one scheduled round to the next. DriftAfter is the number of rounds after which a peer
	// with a different job set counts as drifted. Retune replaces both.
	Interval   time.Duration
	DriftAfter int
	// ConnectTimeout bounds one connection attempt, and one exchange.
	ConnectTimeout time.Duration

	// ElectLeader and Distribution are sent to the peers and compared with their settings.
	ElectLeader  bool
	Distribution election.Distribution

	// JobSetID and PortableID are the fingerprints of this node's jobs; see election.JobSet. SetJobSet replaces them.
	JobSetID, PortableID string

	// Summaries returns the state of this node's jobs for the fleet view. If nil, none are sent. Data over the
	// limits is truncated. It is called from many goroutines and must return quickly.
	Summaries func() map[string]api.JobSummary

	// Serve answers the requests that other nodes send with Manager.Ask. instance identifies the sender. It must return
	// within about a second. If it is nil, such requests fail.
	Serve func(instance string, body json.RawMessage) (json.RawMessage, error)
	// Met is called after the first exchange on each new session, even if the peer's process is the same as before. A
	// confined worker also calls it when a voter changes the worker's jobs. It must not block, and may be nil.
	Met func(instance string)
	// Effective returns the view by which the jobs are assigned, so that the log does not report a loss of the quorum that
	// has no effect. If it is nil, the Manager's own view is used.
	Effective func(*election.View) *election.View

	// Voter remembers the process's votes. If it is nil, the votes are forgotten when the Manager stops.
	Voter *Voter
	// Replica is the process's part of the store. It is used only with ElectLeader. If it is nil, the states are kept
	// in memory until the Manager stops.
	Replica *Replica
	// Holder identifies this node's journal to the others; see Manager.Heard.
	Holder core.Holder

	Logger hclog.Logger // nil disables logging
	// Metrics receives the following metrics, with the prefix yacron2.gossip. Counters: session.dialled,
	// session.opened, session.accepted, exchange.done, exchange.failed, exchange.spared, packet.dropped.
	// Samples in milliseconds: round, and claim for each Update. Gauges: sessions, with the label direction
	// (outgoing, inbound).
	Metrics metrics.MetricSink // may be nil

	// Now reads the wall clock, for the comparison with the peers' clocks and for a Replica that New creates. The
	// default is time.Now.
	Now func() time.Time

	// Bind and Dial replace TCP, unless they are nil.
	Bind func(addr string) (net.Listener, error)
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// Overridden by tests.
	// stallTimeout limits an inbound handshake, its hello, and a clock measurement.
	stallTimeout time.Duration
	// inboundKeepAlive is long because the accepting end of a session only has to clean up.
	inboundKeepAlive time.Duration
	timeouts         timeouts
	// configureMemberlist may change the configuration of memberlist before it starts.
	configureMemberlist func(*memberlist.Config)
}

// timeouts holds the time limits for a peer's responses. The defaults are pongTimeout and similar constants.
type timeouts struct{ ack, pong, request, sync, bind time.Duration }

func (c *Config) setDefaults() {
	c.InstanceID = cmp.Or(c.InstanceID, NewInstanceID())
	if c.confined() {
		c.InstanceID = BindInstanceID(c.InstanceID, c.NodeName)
	}
	c.Logger = cmp.Or(c.Logger, hclog.NewNullLogger())
	c.stallTimeout = cmp.Or(c.stallTimeout, 10*time.Second)
	c.inboundKeepAlive = cmp.Or(c.inboundKeepAlive, 10*time.Second)
	c.timeouts = cmp.Or(c.timeouts, timeouts{ack: ackTimeout, pong: pongTimeout, request: requestTimeout, sync: syncTimeout, bind: bindTimeout})
	if c.Metrics == nil {
		c.Metrics = &metrics.BlackholeSink{}
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Met == nil {
		c.Met = func(string) {}
	}
	if c.Effective == nil {
		c.Effective = func(v *election.View) *election.View { return v }
	}
	if c.Dial == nil {
		c.Dial = new(net.Dialer).DialContext
	}
}

func (c *Config) listen() (net.Listener, error) {
	if c.Bind != nil {
		return c.Bind(c.Listen)
	}
	return net.Listen(bind.TCP(c.Listen))
}

func (c *Config) credentials() *credentials {
	creds := &credentials{caFile: c.CAFile, certFile: c.CertFile, keyFile: c.KeyFile}
	creds.pinned.Store(c.Pinned)
	return creds
}

// Validate checks c and returns all problems as one joined error.
func (c *Config) Validate() error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if !election.Printable(c.NodeName, maxNameLen) {
		bad("node name %q: must have 1 to %d printable characters", c.NodeName, maxNameLen)
	}
	if c.InstanceID != "" && !validInstance(c.InstanceID) {
		bad("instance id %q: must be %d hex digits in lower case", c.InstanceID, instanceLen)
	}
	if err := checkHostPort(c.Listen, true); err != nil && c.listens() {
		bad("listen address %q: %w", c.Listen, err)
	}
	seen := make(map[string]bool, len(c.Peers))
	for _, p := range c.Peers {
		if err := checkHostPort(p, false); err != nil {
			bad("peer %q: %w", p, err)
		}
		if seen[p] {
			bad("peer %q is listed twice", p)
		}
		seen[p] = true
	}
	if len(c.Peers) > MaxPeers {
		bad("%d peers: at most %d are supported", len(c.Peers), MaxPeers)
	}
	for _, f := range []struct{ what, path string }{
		{"CA", c.CAFile}, {"certificate", c.CertFile}, {"key", c.KeyFile},
	} {
		if f.path == "" && c.Pinned == nil {
			bad("no %s file", f.what)
		}
	}
	if c.Interval <= 0 {
		bad("interval %v: must be positive", c.Interval)
	}
	if c.ConnectTimeout <= 0 {
		bad("connect timeout %v: must be positive", c.ConnectTimeout)
	}
	if c.DriftAfter < 1 {
		bad("drift after %d rounds: must be at least 1", c.DriftAfter)
	}
	if c.Distribution != election.SingleLeader && c.Distribution != election.Spread {
		bad("distribution %q: must be %s or %s", c.Distribution, election.SingleLeader, election.Spread)
	}
	return errors.Join(errs...)
}

// MaxPeers limits the peer list, because the cluster is a full mesh.
const MaxPeers = 256

// checkHostPort reports why addr is not host:port. A listen address may leave the
// host empty and the port 0.
func checkHostPort(addr string, listen bool) error {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return err
	}
	if host == "" && !listen {
		return errors.New("no host")
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || (n == 0 && !listen) {
		return fmt.Errorf("port %q is not a number from 1 to 65535", port)
	}
	return nil
}

// serverName returns the name that a peer's certificate must contain: the host without brackets, and without an IPv6
// zone, which certificates cannot express.
func serverName(hostPort string) string {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		return hostPort
	}
	name, _, _ := strings.Cut(host, "%")
	return name
}

// CheckCertificates reads the TLS files as Start will do, and returns why they cannot
// be used.
func (c *Config) CheckCertificates() error { return c.credentials().load() }

// CheckListen binds the address for a moment, and returns why that cannot be done.
func (c *Config) CheckListen() error {
	if !c.listens() {
		return nil
	}
	ln, err := c.listen()
	if err != nil {
		return err
	}
	return ln.Close()
}
