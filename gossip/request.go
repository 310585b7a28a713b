package gossip

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/yacron2/yacron2/election"
)

// The bounds of a request.
const (
	maxRequest     = 1 << 20         // bytes, and of an answer too
	maxRequests    = 4               // at a time, of one session
	requestTimeout = 5 * time.Second // without progress; see transfer
)

// request is one question to a peer, on a stream of its own.
type request struct {
	Type    string           `json:"type"`
	Ballot  *election.Ballot `json:"ballot,omitempty"`
	Version uint64           `json:"version,omitempty"` // for typeSync and typeSummaries
	Known   string           `json:"known,omitempty"`   // for typeState: the stateSum of the previous answer
	Records json.RawMessage  `json:"records,omitempty"`
	// Pool is the poolList.sum that a confined worker has, for typeState.
	Pool string `json:"pool,omitempty"`
}

type response struct {
	Error   string            `json:"error,omitempty"`
	Answer  *election.Answer  `json:"answer,omitempty"` // a refusal of the whole request
	Votes   []election.Answer `json:"votes,omitempty"`
	State   json.RawMessage   `json:"state,omitempty"`
	Brief   *brief            `json:"brief,omitempty"`
	Records json.RawMessage   `json:"records,omitempty"`

	Unchanged bool            `json:"unchanged,omitempty"` // replaces State and Brief if they match request.Known
	Summaries *summaryChanges `json:"summaries,omitempty"`
	Pool      json.RawMessage `json:"pool,omitempty"` // a poolChanges; absent if request.Pool is current
}

// The types of requests.
const (
	typeReboot  = "reboot"  // vote on these one-shots
	typeSync    = "sync"    // exchange with me until you have this version, then answer
	typeRecords = "records" // see Manager.Ask
	typeState   = "state"   // what is your state? It takes the place of memberlist on a duplex session.

	typeSummaries = "summaries" // which job summaries have changed since this version?
)

// unknownType is the response.Error for other types.
const unknownType = "unknown type of request"

// writeMessage sends v as a 32-bit big-endian length and its JSON.
func writeMessage(w io.Writer, v any) error {
	body, err := jsonv2.Marshal(v, json.DefaultOptionsV1(), jsontext.EscapeForHTML(false)) // Escapes make texts up to six times as long.
	if err != nil {
		return err
	}
	if len(body) > maxRequest {
		return fmt.Errorf("a message of %d bytes: at most %d are allowed", len(body), maxRequest)
	}
	_, err = w.Write(appendFrame[uint32](nil, body))
	return err
}

// readMessage reads the body of a message.
func readMessage(r io.Reader) ([]byte, error) { return readFrame[uint32](r, "a message", maxRequest) }

// ask sends one request and waits for the answer.
func (s *session) ask(ctx context.Context, q *request) (*response, error) {
	stream, err := s.begin(kindRequest)
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	t, release := newTransfer(ctx, stream)
	defer release()
	if err := writeMessage(t, q); err != nil {
		return nil, cmp.Or(context.Cause(t.ctx), s.explain(err))
	}
	body, err := readMessage(t)
	if err != nil {
		return nil, cmp.Or(context.Cause(t.ctx), s.explain(err))
	}
	body, err = s.checkpoint.admit(t.ctx, body, Guard.Response)
	if err != nil {
		return nil, err
	}
	var r response
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, fmt.Errorf("the answer cannot be read: %w", err)
	}
	if r.Error != "" {
		return nil, errors.New(sanitize(r.Error))
	}
	return &r, nil
}

// serveRequest answers the request on a stream that the peer opened.
func serveRequest(stream *muxStream, answer func(*session, io.Reader) *response) {
	defer stream.Close()
	s := stream.session
	t, release := newTransfer(s.ctx, stream)
	defer release()
	if s.requests.Acquire(t.ctx, 1) != nil {
		return
	}
	r := answer(s, t)
	s.checkpoint.charge(r)
	err := writeMessage(t, r)
	s.requests.Release(1)
	if err != nil {
		s.log.Debug("cannot send response", "instance", s.instance, "error", sanitize(err.Error()))
		return
	}
	if s.duplex {
		// A few seconds after one end has closed a stream, yamux resets it, which discards an answer that a busy peer has
		// not read yet. So the peer closes the stream first, unless the request times out.
		_, _ = t.Read(make([]byte, 1))
	}
}

// answer handles one request. It refuses sessions that do not belong to a configured host.
func (m *Manager) answer(s *session, stream io.Reader) *response {
	if !s.duplex && !m.registry.authentic(s) {
		return &response{Answer: &election.Answer{Refusal: election.RefusedUnbound}}
	}
	body, err := readMessage(stream)
	if err != nil {
		return &response{Error: "incomplete request"}
	}
	body, err = s.checkpoint.admit(s.ctx, body, Guard.Request)
	if err != nil {
		return &response{Error: err.Error()}
	}
	var q request
	if json.Unmarshal(body, &q) != nil {
		return &response{Error: "malformed request"}
	}
	switch q.Type {
	case typeReboot:
		return m.ballots.answer(s.instance, q.Ballot)
	case typeSync:
		return m.announcer.answerSync(s, q.Version)
	case typeState:
		return m.answerState(s, &q)
	case typeSummaries:
		return &response{Summaries: m.publisher.cachedSummaries().changesSince(q.Version)}
	case typeRecords:
		return answerRecords(m.cfg.Serve, s.instance, q.Records)
	}
	return &response{Error: unknownType}
}
