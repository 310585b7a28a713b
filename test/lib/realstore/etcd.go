package realstore

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// EtcdOptions describe an etcd. The zero value is one member of the current release, without TLS or
// authentication.
type EtcdOptions struct {
	Flavour Flavour // "" is Current
	Members int     // 0 is one
	// TLS enables HTTPS and requires client certificates from the CA.
	TLS bool
	// Users turns authentication on.
	Users []EtcdUser
	// TokenTTL is the lifetime of an authentication token, in whole seconds; 0 is etcd's default of
	// 300. It applies only with Users.
	TokenTTL time.Duration
	// Quota is the maximum size of a member's database in bytes; 0 is etcd's default of 2 GB.
	Quota int64
	// ElectionTimeout is the Raft election timeout; 0 is etcd's default of one second. The shortest
	// lease that etcd grants is 1.5 times as long.
	ElectionTimeout time.Duration
}

// EtcdUser may read and write the keys below a prefix, "" for all.
type EtcdUser struct {
	Name, Password, Prefix string
}

// Etcd is an etcd of one member or several.
type Etcd struct {
	// Certificates is nil without TLS.
	Certificates *Certificates

	tb      testing.TB
	options EtcdOptions
	members []*member
	admin   EtcdUser
}

// member is one process of an etcd.
type member struct {
	*process
	endpoint string // URL
}

const (
	// startLimit is the timeout for a store's start. kube-apiserver can need minutes on a busy
	// machine.
	startLimit = 5 * time.Minute
	// callLimit bounds one call of the harness itself.
	callLimit = 10 * time.Second
)

// StartEtcd starts an etcd and waits until it can be used. It ends with the test; the
// logs are shown if the test failed.
func StartEtcd(tb testing.TB, o EtcdOptions) *Etcd {
	tb.Helper()
	testutil.Long(tb, "leases expire if the machine is slow")
	if o.Flavour == "" {
		o.Flavour = Current
	}
	if o.Members == 0 {
		o.Members = 1
	}
	e := &Etcd{tb: tb, options: o}
	if o.TLS {
		e.Certificates = NewCertificates(tb)
	}
	e.plan(etcdProgram(tb, o.Flavour))
	tb.Cleanup(e.close)
	e.Start()
	e.AwaitReady()
	if len(o.Users) > 0 {
		e.EnableUsers(o.Users...)
	}
	return e
}

// plan builds the command line of each member.
func (e *Etcd) plan(program string) {
	e.tb.Helper()
	dir := e.tb.TempDir()
	scheme := "http"
	if e.options.TLS {
		scheme = "https"
	}
	ports := testcluster.FreePorts(e.tb, 2*e.options.Members)
	peer := func(i int) string { return "http://" + loopback(ports[2*i+1]) }
	var cluster []string
	for i := range e.options.Members {
		cluster = append(cluster, fmt.Sprintf("m%d=%s", i, peer(i)))
	}
	for i := range e.options.Members {
		name, endpoint := fmt.Sprintf("m%d", i), scheme+"://"+loopback(ports[2*i])
		argv := []string{program, "--name", name, "--data-dir", filepath.Join(dir, name),
			"--listen-client-urls", endpoint, "--advertise-client-urls", endpoint,
			"--listen-peer-urls", peer(i), "--initial-advertise-peer-urls", peer(i),
			"--initial-cluster", strings.Join(cluster, ","), "--initial-cluster-token", filepath.Base(dir),
			"--unsafe-no-fsync"} // killing a process loses no writes; power loss would, but is not tested
		if e.options.TLS {
			pair := e.Certificates.Server(e.tb)
			argv = append(argv, "--cert-file", pair.Cert, "--key-file", pair.Key,
				"--trusted-ca-file", pair.CA, "--client-cert-auth")
		}
		if len(e.options.Users) > 0 {
			// The default cost takes most of the CPU time of tests whose tokens end soon.
			argv = append(argv, "--auth-token", "simple", "--bcrypt-cost", "4")
		}
		if e.options.TokenTTL != 0 {
			argv = append(argv, "--auth-token-ttl", strconv.Itoa(int(e.options.TokenTTL/time.Second)))
		}
		if e.options.ElectionTimeout != 0 {
			argv = append(argv, "--election-timeout", strconv.FormatInt(e.options.ElectionTimeout.Milliseconds(), 10))
		}
		if e.options.Quota != 0 {
			argv = append(argv, "--quota-backend-bytes", strconv.FormatInt(e.options.Quota, 10))
		}
		e.members = append(e.members, &member{process: newProcess(name, dir, argv...), endpoint: endpoint})
	}
}

// close ends all members, paused ones too.
func (e *Etcd) close() {
	for _, m := range e.members {
		m.kill()
	}
	if e.tb.Failed() {
		for _, m := range e.members {
			e.tb.Logf("log of etcd %s:\n%s", m.name, m.logTail(100))
		}
	}
}

// Endpoints returns the client URL of each member.
func (e *Etcd) Endpoints() []string {
	var endpoints []string
	for _, m := range e.members {
		endpoints = append(endpoints, m.endpoint)
	}
	return endpoints
}

// AwaitReady waits until every running member answers, as after a Restart.
func (e *Etcd) AwaitReady() {
	e.tb.Helper()
	for i, m := range e.members {
		client := e.client(e.admin, m.endpoint)
		testcluster.EventuallyWithin(e.tb, startLimit, "etcd "+m.name, func() error {
			if _, err := m.current(); err != nil {
				return err
			}
			return e.ping(client)
		})
		m.raisePriority()
		if err := client.Close(); err != nil {
			e.tb.Logf("closing the client of member %d: %v", i, err)
		}
	}
}

// ping makes a linearizable read, which fails while etcd has no leader.
func (e *Etcd) ping(client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(e.tb.Context(), time.Second)
	defer cancel()
	_, err := client.Get(ctx, "health")
	return err
}

// Do calls step with a new admin client. Clients are not reused, because older servers cannot renew an
// expired token.
func (e *Etcd) Do(step func(context.Context, *clientv3.Client) error) {
	e.tb.Helper()
	client := e.client(e.admin, e.Endpoints()...)
	defer client.Close()
	ctx, cancel := context.WithTimeout(e.tb.Context(), testcluster.Patience)
	defer cancel()
	if err := step(ctx, client); err != nil {
		e.tb.Errorf("etcd: %v", err)
	}
}

func (e *Etcd) client(user EtcdUser, endpoints ...string) *clientv3.Client {
	e.tb.Helper()
	config := clientv3.Config{Endpoints: endpoints, DialTimeout: callLimit, Logger: zap.NewNop(),
		Username: user.Name, Password: user.Password}
	if e.options.TLS {
		config.TLS = e.tlsConfig()
	}
	client, err := clientv3.New(config)
	testutil.Must(e.tb, err)
	return client
}

// tlsConfig returns a client configuration with a valid certificate.
func (e *Etcd) tlsConfig() *tls.Config {
	return &tls.Config{RootCAs: e.Certificates.CA.Pool(),
		Certificates: []tls.Certificate{issue(e.tb, e.Certificates.CA, "harness").TLS()}}
}

// EtcdRoot returns the user as which the harness logs in after EnableUsers.
func EtcdRoot() EtcdUser { return EtcdUser{Name: "root", Password: "root of the harness"} }

// EnableUsers creates the users and enables authentication.
func (e *Etcd) EnableUsers(users ...EtcdUser) {
	e.tb.Helper()
	ctx, cancel := context.WithTimeout(e.tb.Context(), testcluster.Patience)
	defer cancel()
	client := e.client(EtcdUser{}, e.Endpoints()...)
	defer client.Close()
	root := EtcdRoot()
	add := func(u EtcdUser, role string) {
		e.tb.Helper()
		_, err := client.UserAdd(ctx, u.Name, u.Password)
		testutil.Must(e.tb, err)
		_, err = client.UserGrantRole(ctx, u.Name, role)
		testutil.Must(e.tb, err)
	}
	add(root, "root")
	for _, u := range users {
		from, to := u.Prefix, clientv3.GetPrefixRangeEnd(u.Prefix)
		if from == "" {
			from, to = "\x00", "\x00" // the range of all keys
		}
		_, err := client.RoleAdd(ctx, u.Name)
		testutil.Must(e.tb, err)
		_, err = client.RoleGrantPermission(ctx, u.Name, from, to,
			clientv3.PermissionType(clientv3.PermReadWrite))
		testutil.Must(e.tb, err)
		add(u, u.Name)
	}
	_, err := client.AuthEnable(ctx)
	testutil.Must(e.tb, err)
	e.admin = root
}

// Leader returns the index of the Raft leader in Endpoints.
func (e *Etcd) Leader() int {
	e.tb.Helper()
	leader := -1
	testcluster.Eventually(e.tb, "etcd has a leader", func() error {
		client := e.client(e.admin, e.Endpoints()...)
		defer client.Close()
		for i, m := range e.members {
			ctx, cancel := context.WithTimeout(e.tb.Context(), time.Second)
			status, err := client.Status(ctx, m.endpoint)
			cancel()
			if err == nil && status.Leader == status.Header.MemberId {
				leader = i
				return nil
			}
		}
		return fmt.Errorf("none of %d members is the leader", len(e.members))
	})
	return leader
}

// MoveLeader transfers Raft leadership to another member and returns its index.
func (e *Etcd) MoveLeader() int {
	e.tb.Helper()
	from := e.Leader()
	to := (from + 1) % len(e.members)
	client := e.client(e.admin, e.members[from].endpoint)
	defer client.Close()
	ctx, cancel := context.WithTimeout(e.tb.Context(), callLimit)
	defer cancel()
	other := e.client(e.admin, e.members[to].endpoint)
	defer other.Close()
	status, err := other.Status(ctx, e.members[to].endpoint)
	testutil.Must(e.tb, err)
	if _, err := client.MoveLeader(ctx, status.Header.MemberId); err != nil {
		e.tb.Fatal(err)
	}
	return to
}

// Kill kills the members with the given indexes, or all members if none is given.
func (e *Etcd) Kill(numbers ...int) {
	e.tb.Helper()
	for _, m := range e.chosen(numbers) {
		m.kill()
	}
}

// Pause freezes members: they keep their connections and answer nothing.
func (e *Etcd) Pause(numbers ...int) { e.tb.Helper(); e.each(numbers, (*process).pause) }

// Resume ends a Pause.
func (e *Etcd) Resume(numbers ...int) { e.tb.Helper(); e.each(numbers, (*process).resume) }

// Start starts members that were killed, on the same data, and does not wait.
func (e *Etcd) Start(numbers ...int) {
	e.tb.Helper()
	e.each(numbers, (*process).start)
}

// Restart stops members gracefully, starts them on the same data and waits for all.
func (e *Etcd) Restart(numbers ...int) {
	e.tb.Helper()
	for _, m := range e.chosen(numbers) {
		m.terminate()
	}
	e.Start(numbers...)
	e.AwaitReady()
}

func (e *Etcd) each(numbers []int, do func(*process) error) {
	e.tb.Helper()
	for _, m := range e.chosen(numbers) {
		testutil.Must(e.tb, do(m.process))
	}
}

func (e *Etcd) chosen(numbers []int) []*member {
	if len(numbers) == 0 {
		return e.members
	}
	var chosen []*member
	for _, i := range numbers {
		chosen = append(chosen, e.members[i])
	}
	return chosen
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
