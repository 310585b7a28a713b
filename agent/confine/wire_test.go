package confine

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/yamux"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// onlyWeb1 is a roster in which each client is web1.
type onlyWeb1 struct{}

func (onlyWeb1) NameOf(*x509.Certificate) string            { return "web1" }
func (onlyWeb1) Barred() string                             { return "" }
func (onlyWeb1) TLSConfig(*tls.ClientHelloInfo) *tls.Config { return nil }
func (onlyWeb1) Serve(context.Context, *tls.Conn)           {}
func (onlyWeb1) Invited() int                               { return 0 }
func (onlyWeb1) Changed()                                   {}

// rogue speaks the wire protocol as web1 to a real voter. Both ends echo the bodies of gossip.Manager.Ask, so a test
// sees what has passed the guard.
type rogue struct {
	voter    *gossip.Manager
	address  string
	cert     tls.Certificate
	instance string
	mux      *yamux.Session
	states   chan net.Conn // receives the voter's stream of the store
}

func newRogue(t *testing.T) *rogue {
	testutil.LongCluster(t)
	pair, err := pki.NewCA(pki.CAOptions{CommonName: "any", NotBefore: time.Now(), NotAfter: time.Now().Add(time.Hour)})
	testutil.Must(t, err)
	r := &rogue{
		address:  fmt.Sprintf("127.0.0.1:%d", testutil.FreePorts(t, 1)[0]),
		cert:     pair.TLS(),
		states:   make(chan net.Conn, 1),
		instance: gossip.BindInstanceID(gossip.NewInstanceID(), "web1"),
	}
	r.startVoter(t)

	r.mux, err = yamux.Client(r.greet(t, r.instance), nil)
	testutil.Must(t, err)
	go r.answer()
	testutil.Await(t, "the voter has the state of web1", func() bool { return r.voter.View().Peers()[0].Status.Fresh() })
	return r
}

func (r *rogue) startVoter(t *testing.T) {
	replica, err := gossip.OpenReplica(gossip.ReplicaConfig{NodeName: "a", First: true})
	testutil.Must(t, err)
	r.voter, err = gossip.New(gossip.Config{
		NodeName: "a", Listen: r.address, Interval: time.Hour, DriftAfter: 1, ConnectTimeout: time.Minute, JobSetID: "v1:x",
		ElectLeader: true, Distribution: election.SingleLeader, Replica: replica, Guard: newVoter(t).Guard,
		Pinned: &gossip.Pinned{
			Roster: onlyWeb1{}, Certificate: r.cert, Voters: []string{"a"}, Store: register.Members{Version: 1, Nodes: []string{"a"}},
			Workers: map[string]bool{"web1": true}, Confined: map[string][]string{"web1": {"web"}},
		},
		Summaries: func() map[string]api.JobSummary { return map[string]api.JobSummary{"backup": {}} },
		Serve:     func(_ string, body json.RawMessage) (json.RawMessage, error) { return body, nil },
	})
	testutil.Must(t, err)
	testutil.Must(t, r.voter.Start(t.Context()))
	t.Cleanup(func() { _ = r.voter.Stop(t.Context()) })
}

func (r *rogue) dial(t *testing.T, protocols ...string) net.Conn {
	dialer := tls.Dialer{Config: &tls.Config{Certificates: []tls.Certificate{r.cert}, NextProtos: protocols, InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(t.Context(), "tcp", r.address)
	testutil.Must(t, err)
	t.Cleanup(func() { conn.Close() })
	testutil.Must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

func (r *rogue) greet(t *testing.T, instance string) net.Conn {
	return r.greetWith(t, fmt.Sprintf(`{"protocol_min":4,"protocol_max":4,"instance_id":%q}`, instance))
}

func (r *rogue) greetWith(t *testing.T, hello string) net.Conn {
	conn := r.dial(t, "yacron2-gossip/1")
	readFrame[uint16](conn)
	writeFrame[uint16](conn, hello)
	return conn
}

// readFrame returns nil at the end of the input.
func readFrame[N uint16 | uint32](from io.Reader) []byte {
	var size N
	if binary.Read(from, binary.BigEndian, &size) != nil {
		return nil
	}
	body, _ := io.ReadAll(io.LimitReader(from, int64(size)))
	return body
}

// writeFrame leaves an error to the next read.
func writeFrame[N uint16 | uint32](to io.Writer, body string) {
	frame, _ := binary.Append(nil, binary.BigEndian, N(len(body)))
	_, _ = to.Write(append(frame, body...))
}

func (r *rogue) open(t *testing.T, kind string) net.Conn {
	stream, err := r.mux.Open()
	testutil.Must(t, err)
	_, err = io.WriteString(stream, kind)
	testutil.Must(t, err)
	return stream
}

func (r *rogue) ask(t *testing.T, request string) string {
	stream := r.open(t, "r")
	defer stream.Close()
	writeFrame[uint32](stream, request)
	return string(readFrame[uint32](stream))
}

// answer serves the streams of the voter until the session ends.
func (r *rogue) answer() {
	state := fmt.Sprintf(`{"node_name":"web1","job_set_id":"v1:x","elect_leader":true,
		"members":[{"node_name":"web1","instance_id":%q,"tags":"db","holder":"17"}]}`, r.instance)
	for {
		stream, err := r.mux.Accept()
		if err != nil {
			return
		}
		switch kind, _ := io.ReadAll(io.LimitReader(stream, 1)); string(kind) {
		case "s":
			r.states <- stream
		case "r":
			request := struct{ Records json.RawMessage }{json.RawMessage("{}")}
			_ = json.Unmarshal(readFrame[uint32](stream), &request)
			writeFrame[uint32](stream, fmt.Sprintf(`{"state":%s,"records":%s}`, state, request.Records))
			stream.Close()
		}
	}
}

// passing sends each kind of a section, also in capitals, and returns the paths of those that come back.
func passing(s section, exchange func(message string) string) (paths []string) {
	values := map[string]string{"changes": fmt.Sprintf(`{"origin":%q,"node":"web1"}`, web1ReplicaID), "found": "[]", "orders": "[]", "records": "[]"}
	for kind, r := range s {
		send := func(name, value string) string { return exchange(fmt.Sprintf("{%q:%s}", name, value)) }
		for _, name := range []string{kind, strings.ToUpper(kind)} {
			if strings.Contains(send(name, cmp.Or(values[kind], "{}")), strconv.Quote(name)) {
				paths = append(paths, name)
			}
		}
		for _, path := range passing(r.parts, func(part string) string { return send(kind, part) }) {
			paths = append(paths, kind+"."+path)
		}
	}
	slices.Sort(paths)
	return paths
}

func TestRogueSendsEachRequest(t *testing.T) {
	r := newRogue(t)
	got := passing(recordsMessage, func(message string) string {
		var response struct{ Records json.RawMessage }
		testutil.Must(t, json.Unmarshal([]byte(r.ask(t, `{"type":"records","records":`+message+"}")), &response))
		return string(response.Records)
	})
	want := strings.Fields(`changes excerpt question
		question.apply question.apply.changes question.apply.fetch question.apply.offset question.apply.update question.drained`)
	if !slices.Equal(got, want) {
		t.Errorf("these reach the agent: %q", got)
	}

	for _, kind := range slices.AppendSeq([]string{"news", "changes"}, maps.Keys(requestTypes)) { // The first two are unknown.
		response := r.ask(t, fmt.Sprintf(`{"type":%q,"ballot":{"jobs":["sitemap"]}}`, kind))
		if slices.Contains([]string{"news", "changes", "summaries"}, kind) {
			assert.Contains(t, response, ErrRefused.Error(), "the request %q should be refused", kind)
		} else {
			assert.NotContains(t, response, ErrRefused.Error(), "the request %q should be allowed", kind)
		}
		assert.NotContains(t, response, "backup", "the response to %q should not name a foreign job", kind)
	}
	if response := r.ask(t, `{"type":"reboot","ballot":{"jobs":["backup"]}}`); !strings.Contains(response, ErrRefused.Error()) {
		t.Errorf("the claim of another job: %s", response)
	}
}

func TestRogueSendsEachReply(t *testing.T) {
	r := newRogue(t)
	got := passing(recordsReply, func(message string) string {
		reply, err := r.voter.Ask(t.Context(), r.instance, json.RawMessage(message))
		testutil.Must(t, err)
		return string(reply)
	})
	want := strings.Fields(`answer answer.activity answer.apply answer.apply.already_invalid answer.apply.disabled
		answer.apply.error answer.apply.errors answer.apply.fetching answer.apply.job_set_id answer.apply.pending answer.apply.portable_id
		answer.apply.version answer.apply.warnings
		answer.archive answer.archive.cursor answer.archive.more answer.archive.offered answer.archive.records
		answer.differences answer.found answer.load_failed answer.no_starts answer.orders answer.output answer.pause answer.round answer.sample answer.start
		answer.tail answer.unsearched mergedPlanned mergedSilences output`)
	if !slices.Equal(got, want) {
		t.Errorf("these reach the agent: %q", got)
	}
	if p := r.voter.View().Peers()[0]; !slices.Equal(p.Tags, []string{"web"}) || !slices.Equal(p.Members[0].Tags, p.Tags) {
		t.Errorf("it has chosen its tags: %+v", p)
	}
}

func TestRogueOpensEachConnection(t *testing.T) {
	r := newRogue(t)
	isClosed := func(what string, conn net.Conn, request string) {
		t.Helper()
		_, _ = io.WriteString(conn, request) // It may be closed already.
		if n, err := conn.Read(make([]byte, 1)); n > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s is served: %v", what, err)
		}
	}
	const get = "GET /peer HTTP/1.0\r\n\r\n"
	isClosed("HTTP", r.dial(t, "http/1.1"), get)
	isClosed("a client without a protocol", r.dial(t), get)
	isClosed("an empty push of memberlist", r.open(t, "m"), "\x06\x80")

	testutil.Must(t, r.mux.Close())
	isClosed("the process of another node", r.greet(t, gossip.BindInstanceID(r.instance, "db")), "")
}

func TestOldWorkerIsRefusedAndNamed(t *testing.T) {
	r := newRogue(t)
	testutil.Must(t, r.mux.Close())
	row := func() election.Peer { return r.voter.View().Peers()[0] }
	testutil.Await(t, "the refusal", func() bool {
		conn := r.greetWith(t, fmt.Sprintf(`{"protocol_min":2,"protocol_max":3,"instance_id":%q,"fetches_summaries":true}`, r.instance))
		assert.Nil(t, readFrame[uint16](conn), "data after the hello")
		return row().TooOld
	})
	assert.True(t, r.voter.View().Quorate(), "the voter should keep its quorum")
	testutil.Await(t, "the voter notices that the worker has stopped", func() bool { return !row().TooOld })
}

func TestRogueGetsOnlyItsStates(t *testing.T) {
	r := newRogue(t)
	keys := []string{"backup", "sitemap"}
	testutil.Await(t, "the voter has both states", func() bool {
		return errors.Join(r.voter.Update(t.Context(), keys, func(key string, _ store.Read) ([]byte, error) { return []byte(key), nil })...) == nil
	})
	in, out := <-r.states, r.open(t, "s")

	for offered, answered := false, false; !offered || !answered; {
		m := register.Message{Beat: &register.Beat{Process: 1, Fetch: keys}}
		for _, key := range keys {
			m.Requests = append(m.Requests, register.Request{Key: key, Now: core.Time(time.Now().UnixMilli()), List: 1})
		}
		writeFrame[uint32](out, string(m.Append(nil)))

		frame := readFrame[uint32](in)
		got, err := register.DecodeMessage(frame)
		if err != nil || bytes.Contains(frame, []byte("backup")) {
			t.Fatalf("got %q, %v", frame, err)
		}
		offered = offered || got.Beat != nil && len(got.Beat.Copies) > 0
		answered = answered || len(got.Replies) > 0
	}
}
