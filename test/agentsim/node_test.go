package agentsim

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// node is a host. Only the goroutine of the test changes it.
type node struct {
	*world
	name    string
	address netip.AddrPort
	dir     string
	lives   int      // each has its own dataDir, because a crashed agent goes on writing to the old one
	running *machine // nil: no agent is running or stopping
	timeout int      // a change of it restarts the backend
	samples []sample
	ahead   atomic.Int64 // the error of its wall clock
	sick    atomic.Bool  // all runs fail on it
	worker  bool         // it joins without a vote

	defaultDir string // its default data directory, if the setup is volatile; "": none

	dials     atomic.Int64 // counts the connections that it has opened to other nodes
	bytesRead atomic.Int64 // from those connections

	// These are for its invitation.
	confined    bool
	tags        []string
	removeAfter time.Duration
}

// machine is a node from one start of its agent to the end.
type machine struct {
	*node
	agent    *agent.Agent
	since    time.Time
	boot     string
	loaded   time.Time // of its last reload; guarded by mu
	handler  http.Handler
	cache    *pageCache
	alive    context.Context // until its power fails
	kill     context.CancelFunc
	stopping atomic.Bool
	stopped  atomic.Bool
	joining  atomic.Bool
	disk     atomic.Int64 // how long a write of the states takes
	pageless atomic.Bool  // the store refuses its page, but takes its other writes
	unread   atomic.Bool  // the pages of the other nodes do not reach it
	frozen   atomic.Bool  // its runs do not end, and its reports do not leave

	webhookError atomic.Int32 // the status with which the webhook rejects its reports; 0: none
}

// AwaitDisk implements agent.Machine.
func (m *machine) AwaitDisk() {
	const tick = 10 * time.Millisecond
	for waited := time.Duration(0); waited < time.Duration(m.disk.Load()) && m.alive.Err() == nil; waited += tick {
		sleep(tick)
	}
}

// Now implements agent.Machine.
func (m *machine) Now() time.Time { return time.Now().Round(0).Add(time.Duration(m.ahead.Load())) }

// BootID implements agent.Machine.
func (m *machine) BootID() string { return m.boot }

// Serve implements agent.Machine.
func (m *machine) Serve(h http.Handler) { m.handler = h }

func (n *node) file(name string) string { return filepath.Join(n.dir, name) }

func (n *node) dataDir() string {
	return cmp.Or(n.options().DefaultDataDir(), n.file(fmt.Sprint("data", n.lives)))
}

func (n *node) options() agent.Options {
	return agent.Options{ConfigDirs: []string{n.dir}, NodeName: n.name, Account: agent.AccountPaths{DataDir: n.defaultDir}}
}

func (n *node) write(name string, content any) {
	data, err := json.MarshalIndent(content, "", " ")
	testutil.Must(n.t, err)
	testutil.Must(n.t, os.WriteFile(n.file(name), data, 0o600))
}

// install writes the files of a node.
func (n *node) install(ca *pki.CA) {
	testutil.Must(n.t, os.Mkdir(n.dir, 0o700))
	pair, err := ca.Issue(pki.CertOptions{CommonName: n.name, IPs: []net.IP{n.address.Addr().AsSlice()}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(1, 0, 0)})
	testutil.Must(n.t, err)
	testutil.Must(n.t, pair.Write(n.file("cert"), n.file("key"), true))
	testutil.Must(n.t, os.WriteFile(n.file("ca"), ca.CertPEM(), 0o600))
	n.write("web.yaml", object{"web": object{"listen": []string{}, "tokens": []object{{"name": "admin", "scope": "admin", "value": token}}}})
	n.load()
}

// token is that of all requests.
const token = "token-of-the-simulation"

// section returns the cluster section.
func (n *node) section() object {
	section := object{"connectTimeout": 4 + n.timeout, "onTrouble": hook()}
	if n.leases {
		section["backend"], section["etcd"] = "etcd", object{"endpoints": []string{"http://127.0.0.1:1"}, "ttl": n.leaseTTL().Seconds()} // see Connect
		return section
	}
	if n.spread {
		section["distribution"] = "spread"
	}
	if n.confined {
		section["confined"] = true
		return section
	}
	if section["listen"] = n.address.String(); n.joins {
		section["advertise"] = n.address.String()
		return section
	}
	var peers []object
	for _, peer := range n.members {
		if peer != n {
			peers = append(peers, object{"host": peer.address.String()})
		}
	}
	section["electLeader"], section["peers"] = true, peers
	section["tls"] = object{"ca": n.file("ca"), "cert": n.file("cert"), "key": n.file("key")}
	return section
}

func (n *node) String() string { return n.name }

// Write adds a line of the agent's log to that of the run.
func (m *machine) Write(line []byte) (int, error) {
	if m.alive.Err() == nil && !bytes.Contains(line, []byte("agent: configuration: ")) && !bytes.Contains(line, []byte("job started")) {
		_, text, _ := bytes.Cut(bytes.TrimSpace(line), []byte(" "))
		if m.logf("%s %s", m.name, text); bytes.Contains(text, []byte("configuration loaded")) {
			m.locked(func() { m.loaded = time.Now() })
		}
		expected := (m.resizes || m.joins) && bytes.Contains(text, []byte("conflict")) || m.joins && bytes.Contains(text, []byte("cluster join")) ||
			bytes.Contains(text, []byte("no reachable node has sent the files of that version")) || m.disk.Load() > 0 && bytes.Contains(text, []byte(" write in 3s"))
		// Unlike a server, call does not end its requests when the agent stops.
		if bytes.HasPrefix(text, []byte("[ERROR]")) && !m.stopping.Load() && !expected && !m.scripted {
			m.broken("error in the log", m.name, string(text))
		}
	}
	return len(line), nil
}

// start starts the agent of a member, once the one before it has stopped.
func (n *node) start() {
	if !slices.Contains(n.members, n) || n.up() {
		return
	}
	if m := n.running; m != nil && !m.stopped.Load() {
		n.during(fault{nodes: []*node{n}, from: time.Now(), kind: "stop"}, time.Second, n.start)
		return
	}
	m := &machine{node: n, since: time.Now(), boot: fmt.Sprint(n.lives), cache: &pageCache{dataDir: n.dataDir()}}
	m.alive, m.kill = context.WithCancel(n.over)
	options := n.options()
	options.Stdout, options.Stderr, options.Machine = m, m, m
	if !n.volatile {
		options.DataDir = n.dataDir()
	}
	var err error
	m.agent, err = agent.New(options)
	testutil.Must(n.t, err)
	testutil.Must(n.t, m.agent.Start(n.over))
	n.running = m
}

// up reports whether the node has an agent that is not stopping.
func (n *node) up() bool { return n.running != nil && !n.running.stopping.Load() }

// stop begins to stop the agent. When ctx ends, that cancels its jobs.
func (m *machine) stop(ctx context.Context) {
	if !m.stopping.Swap(true) {
		m.background.Go(func() {
			defer m.stopped.Store(true)
			if err := m.agent.Stop(ctx); err != nil && ctx.Err() == nil {
				m.t.Errorf("%s failed to stop: %v", m.name, err)
			}
		})
	}
}

// crash ends the agent and its jobs at once. The next one finds what it has written so far, unless the disk is lost.
func (n *node) crash(wipe bool) {
	synctest.Wait()
	old := n.dataDir()
	n.lives++
	testutil.Must(n.t, os.Mkdir(n.dataDir(), 0o700))
	if !wipe && !n.volatile {
		testutil.Must(n.t, os.CopyFS(n.dataDir(), os.DirFS(old)))
	}
	if m := n.running; m != nil {
		n.nameless = n.nameless || n.leases && (wipe || n.volatile) && time.Since(m.since) < time.Second/10
		m.kill()
		m.stop(m.alive)
	}
	n.running = nil
}

// load gives the node the newest files.
func (n *node) load() {
	synctest.Wait()
	n.logf("%s gets edition %d and the members %v", n.name, len(n.editions)-1, n.members)
	if n.applies {
		n.enableApply()
	} else {
		n.write("jobs.yaml", n.editions[len(n.editions)-1].file())
	}
	if n.size > 1 {
		n.write("cluster.yaml", object{"cluster": n.section()})
	}
	if m := n.running; n.up() {
		m.background.Go(func() {
			err := m.agent.Reload(m.alive)
			interrupted := m.alive.Err() != nil || strings.Contains(fmt.Sprint(err), "stopping")
			if !interrupted {
				assert.NoError(m.t, err, "reload of %s", m.name)
			}
		})
	}
}

// call sends a request to the API, and decodes the answer into out unless that is nil.
func (m *machine) call(method, path string, body, out any) error {
	return m.callContext(m.alive, method, path, body, out)
}

// callContext is like call for a client that leaves when ctx ends. ctx must be derived from m.alive.
func (m *machine) callContext(ctx context.Context, method, path string, body, out any) error {
	var content []byte
	if body != nil {
		content, _ = json.Marshal(body) // only plain values are passed
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, answer := httptest.NewRequestWithContext(ctx, method, "http://localhost"+path, bytes.NewReader(content)), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+token)
	request.Header.Set("Accept", "application/json")
	request.Header.Set("Content-Type", "application/json")
	if m.handler.ServeHTTP(answer, request); answer.Code >= 300 {
		return fmt.Errorf("%s %s on %s: %d %s", method, path, m.name, answer.Code, bytes.TrimSpace(answer.Body.Bytes()))
	}
	switch out := out.(type) {
	case nil:
	case *plainText:
		*out = plainText(answer.Body.String())
	default:
		return json.Unmarshal(answer.Body.Bytes(), out)
	}
	return nil
}

// plainText receives an answer that is not JSON.
type plainText string

// get returns the answer to a request that must succeed.
func get[T any](n *node, path string) (out T) {
	testutil.Must(n.t, n.running.call(http.MethodGet, path, nil, &out))
	return out
}
