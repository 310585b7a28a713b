package roster

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/retry"
	"github.com/yacron2/yacron2/internal/timing"
)

// retryPause is the first pause after a failed exchange with a member.
const retryPause = 100 * time.Millisecond

// Applicant is a node that joins a cluster.
type Applicant struct {
	Token   *Token
	Name    string       // "" selects the name in the token
	Address string       // where the members reach the node; a confined worker has neither Address nor Port
	Port    net.Listener // listens on Address, so that the members can test it; Join closes it
	// Earlier is the identity in the data directory; nil if there is none. If it is from an interrupted Join with
	// the same token, its key is used again.
	Earlier *Identity
	Save    func(*Identity) error
	Now     func() time.Time
	Dial    Dialer
}

// Admission is the result of Join.
type Admission struct {
	*Identity
	Member       Member          // the member that has admitted the node
	JobSet       election.JobSet // of that member
	Distribution string          // of the cluster
	Unchecked    []string        // the members that could not be asked to connect back
	Signers      []byte          // the file that Token.Signers names
}

// Resumes reports whether id is from an earlier Join with the token, or is the member that the token confirms. id may be nil.
func (t *Token) Resumes(id *Identity) bool {
	if id == nil || id.Removed {
		return false
	}
	return id.Token == hash(t.Secret) || id.key() == t.Member
}

// Recognition is what the cluster of a token says about a node's key.
type Recognition int

// The results of Token.Recognizes.
const (
	NoObjection  Recognition = iota // The cluster lists the key, or does not answer.
	KeyRemoved                      // The cluster has removed the key. A node that was down does not know that.
	OtherCluster                    // The cluster does not know the key, and the node knows none of the token's contacts.
)

// Recognizes asks the token's contacts about the key of a member.
func (t *Token) Recognizes(ctx context.Context, id *Identity) Recognition {
	related := t.Resumes(id)
	unknown := false
	for _, to := range t.Contacts {
		answer, err := id.greet(ctx, to)
		if err == nil && answer.Removed {
			return KeyRemoved
		}
		related = related || err == nil || id.Roster.byKey(to.Key) != nil
		unknown = unknown || errors.Is(err, errUnknown) || errors.Is(err, errTooManyJoins) // only unknown keys get either
	}
	if unknown && !related {
		return OtherCluster
	}
	return NoObjection
}

// Join makes the node a member without a vote. It changes nothing on this node or in the cluster until all checks have
// passed.
func (a *Applicant) Join(ctx context.Context) (*Admission, error) {
	id := a.Earlier
	name := cmp.Or(a.Name, a.Token.Name)
	if !a.Token.Resumes(id) || id.Name != name {
		id = newIdentity(name)
		id.Token = hash(a.Token.Secret)
	}
	cert := id.certificate()
	closePort := sync.OnceFunc(answerProbes(a.Port, cert))
	defer closePort()
	var signers atomic.Pointer[[]byte]
	expectsCrowd := false // Once a member has answered, a timeout is more likely caused by other hosts than by a firewall.
	ask := func(to contact, commit bool) (*message, error) {
		answer, err := a.apply(ctx, cert, to, application{id.Name, a.Address, a.Token.Secret, commit})
		switch {
		case expectsCrowd && errors.Is(err, errTimedOut):
			return nil, stalledError{err}
		case errors.Is(err, errUnknown), err == nil && answer.Roster == nil:
			return nil, errToken
		case err == nil && !commit && answer.senderIsTooOld():
			return nil, refuseTooOld(cmp.Or(to.Name, to.Address), answer.Program)
		case err == nil && !commit && answer.ahead.Abs() > election.ClockSkew:
			return nil, refuse("the clocks of this machine and of %s differ by %v, and at most %v are allowed: synchronize them",
				to.Address, answer.ahead.Abs().Round(100*time.Millisecond), election.ClockSkew)
		case err == nil && hash(string(answer.Signers)) == a.Token.Signers:
			signers.Store(&answer.Signers)
		}
		return answer, err
	}
	_, answer, err := askAnyPatiently(ctx, a.Token.Contacts, func(to contact) (*message, error) { return ask(to, false) })
	if err != nil {
		return nil, err
	}
	expectsCrowd = a.Token.Reusable
	check := func(to contact) (*message, error) {
		answer, err := ask(to, false)
		if errors.Is(err, errToken) { // another member has accepted the token, so it is worth asking again
			err = errors.New("it does not have the invitation")
		}
		return answer, err
	}
	var contacts []contact
	var unchecked []string
	err = repeatWhile[stalledError](ctx, stallLimit, func() (err error) {
		contacts, unchecked, err = checkAll(ctx, answer.Roster, check)
		return err
	})
	if err != nil {
		return nil, err
	}
	if a.Token.Signers != "" && signers.Load() == nil {
		return nil, refuse("no member has the apply.signers file that the invitation refers to: if the file was edited after the invitation was created, invite this node again")
	}
	// The key is saved first: once the token is used up, only the key lets this node repeat the request.
	if err := a.Save(id); err != nil {
		return nil, err
	}
	member, answer, err := askAnyPatiently(ctx, contacts, func(to contact) (*message, error) { return ask(to, true) })
	if err != nil {
		return nil, err
	}
	closePort() // a running agent binds the port as soon as it finds the roster
	id.Roster = answer.Roster
	via := cmp.Or(id.Roster.byKey(member.Key), new(Member))
	admission := &Admission{Identity: id, Member: *via, JobSet: answer.jobSet(), Distribution: answer.Distribution, Unchecked: unchecked}
	if file := signers.Load(); file != nil {
		admission.Signers = *file
	}
	return admission, a.Save(id)
}

// Many hosts may start at once. These are the times for which a step of a join is repeated.
const (
	postponeLimit = 20 * time.Minute // while a member postpones it; enough for maxMembers at reusableJoinsPerSecond
	stallLimit    = 3 * time.Minute  // while the members accept connections, but answer too slowly
)

// repeatWhile calls try until it returns no error of the type E, or the limit is over. The pauses are random, and grow.
func repeatWhile[E error](ctx context.Context, limit time.Duration, try func() error) error {
	const firstPause, longestPause = 2 * time.Second, 15 * time.Second
	for began := time.Now(); ; {
		err := try()
		if !errors.As(err, new(E)) || time.Since(began) > limit {
			return err
		}
		meanPause := min(firstPause+time.Since(began)/4, longestPause)
		if timing.Sleep(ctx, meanPause/2+rand.N(meanPause)) != nil { //nolint:gosec // no secret
			return err
		}
	}
}

// apply sends an application, and repeats it while the member postpones it.
func (a *Applicant) apply(ctx context.Context, cert tls.Certificate, to contact, request application) (answer *message, err error) {
	err = repeatWhile[postponement](ctx, postponeLimit, func() (err error) {
		answer, err = a.Dial.call(ctx, cert, to, &message{Join: &request}, a.Now)
		return err
	})
	return answer, err
}

// askAnyPatiently repeats askAny while the members answer too slowly.
func askAnyPatiently(ctx context.Context, members []contact, ask func(contact) (*message, error)) (by contact, answer *message, err error) {
	err = repeatWhile[stalledError](ctx, stallLimit, func() (err error) {
		by, answer, err = askAny(ctx, members, ask)
		return err
	})
	return by, answer, err
}

// askAny asks the members in turn, and returns the first answer. It retries for a while, because a member may be
// restarting.
func askAny(ctx context.Context, members []contact, ask func(contact) (*message, error)) (by contact, answer *message, err error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	retry.Until(ctx, func() bool {
		var refusal, failures error
		for _, by = range members {
			answer, err = ask(by)
			switch {
			case errors.Is(err, errToken): // A different member may be more up to date.
				refusal = err
			case err == nil, errors.As(err, new(Refusal)):
				return true
			case failures == nil:
				failures = fmt.Errorf("cannot join through %s: %w", by.Address, err)
			default:
				failures = fmt.Errorf("%w; nor through %s: %w", failures, by.Address, err)
			}
		}
		err = cmp.Or(refusal, failures)
		return refusal != nil || errors.As(failures, new(wrongKeyError))
	})
	return by, answer, err
}

// checkAll asks each voter to check the application. It returns the voters that have accepted it, and the names of the
// voters that could not check it.
func checkAll(ctx context.Context, r *Roster, check func(contact) (*message, error)) (passed []contact, unchecked []string, err error) {
	voters := r.voters()
	errs := make([]error, len(voters))
	lists.Parallel(voters, func(i int, name string) {
		_, _, errs[i] = askAny(ctx, []contact{r.byName(name).contact()}, check)
	})
	reached := make(map[string]bool)
	for i, name := range voters {
		switch {
		case errs[i] == nil:
			passed = append(passed, r.byName(name).contact())
			reached[name] = true
		case errors.As(errs[i], new(Refusal)):
			return nil, nil, errs[i]
		default:
			unchecked = append(unchecked, name)
			if !errors.As(err, new(stalledError)) {
				err = errs[i]
			}
		}
	}
	if !(register.Members{Nodes: voters}).Majority(func(name string) bool { return reached[name] }) {
		return nil, nil, fmt.Errorf("no majority of the members accepts this node: %w", err)
	}
	return passed, unchecked, nil
}

func (m *Member) contact() contact { return contact{Name: m.Name, Address: m.Address, Key: m.Key} }

// answerProbes completes a TLS handshake with every client that connects to port, until stop is called. port may be
// nil.
func answerProbes(port net.Listener, cert tls.Certificate) (stop func()) {
	if port == nil {
		return func() {}
	}
	return serveHandshakes(port, serverConfig(cert, func(*x509.Certificate) error { return nil }))
}

// serveHandshakes attempts a TLS handshake with every client of port, and then disconnects the client. The function
// stop closes port, and waits for the handshakes to end.
func serveHandshakes(port net.Listener, config *tls.Config) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var served sync.WaitGroup
	served.Go(func() {
		for {
			conn, err := port.Accept()
			if err != nil {
				return
			}
			served.Go(func() {
				defer conn.Close()
				_ = conn.SetDeadline(time.Now().Add(exchangeTimeout))
				_ = tls.Server(conn, config).HandshakeContext(ctx) // the member reports errors
			})
		}
	})
	return func() {
		cancel()
		_ = port.Close()
		served.Wait()
	}
}

// Ask is Node.Ask, for the member that has admitted the node.
func (a *Admission) Ask(ctx context.Context, body json.RawMessage) (json.RawMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	_, answer, err := askAny(ctx, []contact{a.Member.contact()}, func(to contact) (*message, error) {
		return Dialer(nil).call(ctx, a.certificate(), to, &message{Body: body}, time.Now)
	})
	if err != nil {
		return nil, err
	}
	return answer.Body, nil
}
