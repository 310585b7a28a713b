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
	if err := writeHello(&b, helloOf(NewInstanceID())); err != nil {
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
		if !validInstance(h.Instance) {
			t.Errorf("accepted the invalid instance ID %q", h.Instance)
		}
		if h.ProtocolMin < 1 || h.ProtocolMax < h.ProtocolMin {
			t.Errorf("accepted the invalid version range %d to %d", h.ProtocolMin, h.ProtocolMax)
		}
		if h.checkProtocol() == nil && max(protocolMin, h.ProtocolMin) > min(protocolMax, h.ProtocolMax) {
			t.Errorf("accepted the versions %d to %d", h.ProtocolMin, h.ProtocolMax)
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
		s, err := decodeState(data, maxStateBytes)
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
		back, err := decodeState(encoded, maxStateBytes)
		if err != nil {
			t.Fatalf("can't be read again: %v", err)
		}
		if !reflect.DeepEqual(back.report.Members, s.report.Members) && len(s.report.Members) > 0 {
			t.Errorf("members changed: %v, %v", s.report.Members, back.report.Members)
		}
		if back.version != s.version {
			t.Errorf("got version %d after a round trip, want %d", back.version, s.version)
		}
		if back.report.NodeName != s.report.NodeName {
			t.Errorf("got the name %q after a round trip, want %q", back.report.NodeName, s.report.NodeName)
		}
		if back.report.Size != s.report.Size {
			t.Errorf("got the size %d after a round trip, want %d", back.report.Size, s.report.Size)
		}
	})
}

// checkState fails for anything that must not get past the decoder.
func checkState(t *testing.T, s state) {
	t.Helper()
	ok := func(text string, most int) {
		if text != "" && !election.Printable(text, most) {
			t.Errorf("accepted %q, want printable text", text)
		}
		if utf8.RuneCountInString(text) > most {
			t.Errorf("accepted %q, want at most %d characters", text, most)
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
	if r.Size < 0 {
		t.Errorf("accepted the negative size %d", r.Size)
	}
	switch r.Policy {
	case "", election.SingleLeader, election.Spread:
	default:
		t.Errorf("accepted the unknown policy %q", r.Policy)
	}
	if len(decodeSummaries(s.summaries)) > maxSummaries {
		t.Errorf("%d summaries", len(decodeSummaries(s.summaries)))
	}
	for name, j := range decodeSummaries(s.summaries) {
		ok(name, maxJobLen)
		if finite(j.ScheduledIn) != j.ScheduledIn {
			t.Errorf("job %q: accepted the invalid countdown %v", name, *j.ScheduledIn)
		}
		if j.Last == nil {
			continue
		}
		if !knownOutcome(string(j.Last.Outcome)) {
			t.Errorf("job %q: accepted the unknown outcome %q", name, j.Last.Outcome)
		}
		if finite(j.Last.Duration) != j.Last.Duration {
			t.Errorf("job %q: accepted the invalid duration %v", name, *j.Last.Duration)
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
			if len(m) == 0 {
				t.Errorf("the packet %x yields an empty message", data)
			} else if m[0] == msgCompound || m[0] == msgPushPull {
				t.Errorf("the packet %x yields the message %x, whose type is not allowed", data, m)
			}
		}
		if instance, version, ok := parseAnnouncement(data); ok {
			if again := appendAnnouncement(nil, instance, version); !bytes.Equal(again, data) {
				t.Errorf("%x became %x", data, again)
			}
		}
		if p, err := readFrame[uint16](bytes.NewReader(data), "a packet", maxPacket); err == nil {
			if len(p) == 0 || len(p) > maxPacket {
				t.Errorf("accepted a packet of %d bytes, want 1 to %d", len(p), maxPacket)
			}
		}
		if h, err := readStreamHeader(bytes.NewReader(data)); err == nil && max(h.UserStateLen, h.UserMsgLen) > maxStateBytes {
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
			if !a.Granted {
				continue
			}
			if q.Ballot.Size != 1 {
				t.Errorf("granted a ballot for the cluster size %d, want 1", q.Ballot.Size)
			}
			if q.Ballot.JobSetID != "v1:same" {
				t.Errorf("granted a ballot for the job set %q, want v1:same", q.Ballot.JobSetID)
			}
			if job := q.Ballot.Jobs[i]; !election.Printable(job, maxJobLen) {
				t.Errorf("granted a ballot for the invalid job name %q", job)
			}
		}
		if r.Error == "" && len(r.Votes) != len(q.Ballot.Jobs) {
			t.Errorf("%d answers to %d jobs", len(r.Votes), len(q.Ballot.Jobs))
		}
	})
}
