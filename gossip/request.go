package gossip

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"
)

// The bounds of a request.
const (
	maxRequest     = 1 << 20 // bytes, and of an answer too
	maxRequests    = 4       // at a time, of one session
	requestTimeout = 5 * time.Second
)

// request is one question to a peer, on a stream of its own.
type request struct {
	Type    string          `json:"type"`
	Claim   *wireClaim      `json:"claim,omitempty"`
	Version uint64          `json:"version,omitempty"` // sync, news, changes
	Records json.RawMessage `json:"records,omitempty"`
}

type response struct {
	Error   string          `json:"error,omitempty"`
	Answer  *wireAnswer     `json:"answer,omitempty"`
	News    *wireNews       `json:"news,omitempty"`
	Changes json.RawMessage `json:"changes,omitempty"`
	Records json.RawMessage `json:"records,omitempty"`
}

// The types of requests.
const (
	typeClaim   = "claim"   // grant these firings
	typeSync    = "sync"    // exchange with me until you have this version, then answer
	typeNews    = "news"    // is this version of your state still the newest?
	typeChanges = "changes" // what has changed in your state since this version?
	typeRecords = "records" // see Manager.Ask
)

// unknownType is the response.Error that all versions send for other types.
const unknownType = "unknown type of request"

// writeMessage sends v as a 32-bit big-endian length and its JSON.
func writeMessage(w io.Writer, v any) error {
	var frame bytes.Buffer
	frame.Write(make([]byte, 4))
	e := json.NewEncoder(&frame)
	e.SetEscapeHTML(false) // it makes texts up to six times as long
	if err := e.Encode(v); err != nil {
		return err
	}
	n := frame.Len() - 4
	if n > maxRequest {
		return fmt.Errorf("a message of %d bytes: at most %d are allowed", n, maxRequest)
	}
	binary.BigEndian.PutUint32(frame.Bytes(), uint32(n)) //nolint:gosec // at most maxRequest
	_, err := w.Write(frame.Bytes())
	return err
}

// readMessage reads the body of a message.
func readMessage(r io.Reader) ([]byte, error) { return readFrame[uint32](r, "a message", maxRequest) }

// ask sends one request over a session and waits for the answer.
func ask(ctx context.Context, s *session, q *request) (*response, error) {
	stream, err := s.open(kindRequest)
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	stream.budget = maxRequest + 4
	stop := context.AfterFunc(ctx, func() { _ = stream.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	if err := writeMessage(stream, q); err != nil {
		return nil, cmp.Or(ctx.Err(), s.explain(err))
	}
	body, err := readMessage(stream)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), s.explain(err))
	}
	var r response
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, fmt.Errorf("the answer cannot be read: %w", err)
	}
	switch r.Error {
	case "":
		return &r, nil
	case unknownType:
		return nil, ErrUnsupported
	}
	return nil, errors.New(sanitize(r.Error))
}
