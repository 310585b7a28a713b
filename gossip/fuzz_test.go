package gossip

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

func FuzzHello(f *testing.F) {
	var b bytes.Buffer
	if err := writeHello(&b, hello{ProtocolMin: 1, ProtocolMax: 1, Instance: NewInstanceID()}); err != nil {
		f.Fatal(err)
	}
	f.Add(b.Bytes())
	f.Add([]byte{0, 0})
	f.Add([]byte("\xff\xff{}"))
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := readHello(bytes.NewReader(data))
		if err != nil {
			return
		}
		if !validInstance(h.Instance) || h.ProtocolMin < 1 || h.ProtocolMax < h.ProtocolMin {
			t.Errorf("let through: %+v", h)
		}
		if v, err := negotiate(hello{ProtocolMin: protocolMin, ProtocolMax: protocolMax}, h); err == nil &&
			(v < protocolMin || v > protocolMax || v < h.ProtocolMin || v > h.ProtocolMax) {
			t.Errorf("version %d is not common", v)
		}
	})
}

func FuzzPayload(f *testing.F) {
	elect := true
	full := wireReport(election.Report{
		NodeName: "a", InstanceID: NewInstanceID(), JobSetID: "v1:x", Size: 3, Policy: election.Spread, ElectLeader: &elect,
		Members:        []election.Member{{NodeName: "a", InstanceID: "i", Agreed: true, Stopping: true}},
		MutualAgreeing: []string{"b"}, QuorateVouched: []string{"b"}, RanRebootJobs: []string{"boot"},
		RebootHolders: map[string]string{"boot": NewInstanceID()}, Stopping: true,
	})
	in := 1.5
	code := 3
	full.Summaries = validSummaries(map[string]api.JobSummary{"job": {Enabled: true, ScheduledIn: &in, Last: &api.LastSummary{Outcome: "failure", FinishedAt: "2026-01-01T00:00:00Z", Duration: &in, ExitCode: &code}}})
	seed, err := full.encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Add([]byte(`{"node_name":"a","cluster_size":true,"elect_leader":"no","members":[1,{"node_name":"b"},null],"mutual_agreeing":["b","b",7],"stopping":1}`))
	f.Add([]byte(`{"node_name":"\u0007"}`))
	f.Add([]byte(`{"node_name":"a","job_summaries":{"j":{"scheduled_in":1e999,"last":{"outcome":"odd"}}}}`))
	f.Add([]byte(strings.Repeat("[", 20000)))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := decodeState(data)
		if err != nil {
			return
		}
		checkState(t, s)
		// A decoded state survives another round trip.
		again := wireReport(s.report)
		again.Version, again.Summaries, again.SummariesTruncated = s.version, validSummaries(decodeSummaries(s.summaries)), s.truncated
		encoded, err := json.Marshal(again)
		if err != nil {
			t.Fatalf("can't be told again: %v", err)
		}
		if len(encoded) > maxStateBytes {
			return
		}
		back, err := decodeState(encoded)
		if err != nil {
			t.Fatalf("can't be read again: %v", err)
		}
		if !reflect.DeepEqual(back.report.Members, s.report.Members) && len(s.report.Members) > 0 {
			t.Errorf("members changed: %v, %v", s.report.Members, back.report.Members)
		}
		if back.version != s.version || back.report.NodeName != s.report.NodeName || back.report.Size != s.report.Size {
			t.Errorf("changed: %+v, %+v", s, back)
		}
	})
}

// checkState fails for anything that must not get past the decoder.
func checkState(t *testing.T, s state) {
	t.Helper()
	ok := func(text string, most int) {
		if text != "" && (!election.Printable(text, most) || utf8.RuneCountInString(text) > most) {
			t.Errorf("let through: %q", text)
		}
	}
	r := s.report
	for _, name := range []string{r.NodeName, r.InstanceID, r.JobSetID} {
		ok(name, maxNameLen)
	}
	for _, set := range [][]string{r.MutualAgreeing, r.QuorateVouched, r.RanRebootJobs} {
		if len(set) > maxSetLen {
			t.Errorf("a set of %d", len(set))
		}
		seen := map[string]bool{}
		for _, name := range set {
			ok(name, maxNameLen)
			if seen[name] || name == "" {
				t.Errorf("%q twice or empty", name)
			}
			seen[name] = true
		}
	}
	for _, m := range r.Members {
		ok(m.NodeName, maxNameLen)
		ok(m.InstanceID, maxNameLen)
	}
	if r.Size < 0 || (r.Policy != "" && r.Policy != election.SingleLeader && r.Policy != election.Spread) {
		t.Errorf("size %d, policy %q", r.Size, r.Policy)
	}
	if len(decodeSummaries(s.summaries)) > maxSummaries {
		t.Errorf("%d summaries", len(decodeSummaries(s.summaries)))
	}
	for name, j := range decodeSummaries(s.summaries) {
		ok(name, maxJobLen)
		if finite(j.ScheduledIn) != j.ScheduledIn || (j.Last != nil && (!knownOutcome(string(j.Last.Outcome)) || finite(j.Last.Duration) != j.Last.Duration)) {
			t.Errorf("summary %+v", j)
		}
	}
}

// FuzzPacket feeds what a peer may send as a packet, and as the beginning of a stream.
func FuzzPacket(f *testing.F) {
	f.Add([]byte{msgCompound, 2, 0, 1, 0, 1, msgPing, msgAck})
	f.Add([]byte{msgChecksum, 0, 0, 0, 0, msgUser})
	f.Add(appendFrame[uint16](nil, []byte{msgPing}))
	f.Add([]byte{0x83, 0xa5, 'N', 'o', 'd', 'e', 's', 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		list := messages(data)
		for _, m := range list {
			if len(m) == 0 || m[0] == msgCompound || m[0] == msgPushPull {
				t.Errorf("%x has %x", data, m)
			}
		}
		if instance, version, ok := parseAnnouncement(data); ok {
			if again := appendAnnouncement(nil, instance, version); !bytes.Equal(again, data) {
				t.Errorf("%x became %x", data, again)
			}
		}
		if p, err := readFrame[uint16](bytes.NewReader(data), "a packet", maxPacket); err == nil && (len(p) == 0 || len(p) > maxPacket) {
			t.Errorf("a packet of %d bytes", len(p))
		}
		if h, err := readStreamHeader(bytes.NewReader(data)); err == nil && max(h.UserStateLen-trailerLen, h.UserMsgLen) > maxStateBytes {
			t.Errorf("accepted the header %+v", h)
		}
		if s := new(state); s.applyDelta(data) == nil {
			checkState(t, *s)
		}
	})
}

// FuzzFrames follows yamux frames through reads of any size.
func FuzzFrames(f *testing.F) {
	f.Add([]byte{0, frameData, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2, 'a', 'b', 0, framePing, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1}, uint8(5))
	f.Fuzz(func(t *testing.T, data []byte, step uint8) {
		var pings int
		for rest := data; len(rest) >= frameHeader; {
			body := 0
			switch rest[1] {
			case frameData:
				body = int(binary.BigEndian.Uint32(rest[8:]))
			case framePing:
				pings++
			}
			rest = rest[frameHeader:]
			rest = rest[min(body, len(rest)):]
		}
		g := newFrameGuard(nil, func(error) {})
		g.pings.SetLimit(rate.Every(time.Hour)) // no allowance grows during the test
		var err error
		for rest := data; len(rest) > 0 && err == nil; {
			n := min(int(step)+1, len(rest))
			err = g.scan(rest[:n])
			rest = rest[n:]
		}
		if flood := pings > pingBurst; flood != (err != nil) {
			t.Errorf("%d pings give %v", pings, err)
		}
	})
}

var _ net.Conn = (*frameGuard)(nil)

func FuzzBallot(f *testing.F) {
	f.Add([]byte(`{"type":"reboot","ballot":{"job_set_id":"v1:same","size":1,"jobs":["x","y","x"]}}`))
	f.Add([]byte(`{"ballot":{"probe":true,"size":-1,"jobs":["\u0000"]}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		var q request
		if json.Unmarshal(data, &q) != nil {
			return
		}
		cfg := baseConfig()
		cfg.NodeName, cfg.Listen, cfg.CAFile, cfg.CertFile, cfg.KeyFile = "a", ":0", "-", "-", "-"
		cfg.ElectLeader, cfg.JobSetID = true, "v1:same"
		m, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		r := m.ballots.answer(NewInstanceID(), q.Ballot)
		for i, a := range r.Votes {
			if b := q.Ballot; a.Granted && (b.Size != 1 || b.JobSetID != "v1:same" || !election.Printable(b.Jobs[i], maxJobLen)) {
				t.Errorf("granted %+v", b)
			}
		}
		if r.Error == "" && len(r.Votes) != len(q.Ballot.Jobs) {
			t.Errorf("%d answers to %d jobs", len(r.Votes), len(q.Ballot.Jobs))
		}
	})
}
