package consuldouble

import (
	"encoding/json"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Expiry is when a session that is not renewed ends.
type Expiry int

// The bounds that Consul documents.
const (
	Late  Expiry = iota // after twice its TTL, as real servers do
	Early               // after its TTL, the earliest allowed
)

// Options select between behaviours of different Consul versions. The zero value is a current Consul.
type Options struct {
	Expiry Expiry
	// UnknownSession makes it an error to destroy an unknown session, as in older versions with ACLs.
	UnknownSession bool
}

// Server is a double of one Consul server. The zero value is not ready: use Start.
type Server struct {
	options Options
	http    *http.Server
	gate    *gate
	done    chan struct{}

	mu       sync.Mutex
	state    state
	changed  chan struct{} // closed at each change
	restored int           // number of restores; each one ends blocking queries
	delays   map[string]time.Time
	timers   map[string]*time.Timer // of sessions
	token    string
	leader   bool
	stalled  chan struct{} // closed when the stall ends; nil: none
	overdue  []string      // sessions that ended during a stall
	refusal  *refusal
	denied   map[string]bool
	blocking Blocking
	requests map[string]int
}

// state is the data that a server persists.
type state struct {
	index      uint64 // of the newest write
	keysAt     uint64 // of the newest write to a key
	keys       map[string]*pair
	tombstones map[string]uint64 // index at which each key was deleted
	sessions   map[string]*session
	made       uint64 // sessions so far
}

// Start serves on a free port of the loopback address.
func Start(o Options) (*Server, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &Server{
		options: o, gate: &gate{Listener: l, conns: map[net.Conn]bool{}}, done: make(chan struct{}), changed: make(chan struct{}),
		state:  state{index: 10, keys: map[string]*pair{}, tombstones: map[string]uint64{}, sessions: map[string]*session{}},
		delays: map[string]time.Time{}, timers: map[string]*time.Timer{}, leader: true, requests: map[string]int{},
	}
	s.http = &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second}
	go func() {
		defer close(s.done)
		_ = s.http.Serve(s.gate) // ends with Close
	}()
	return s, nil
}

// Close stops the server and aborts requests in progress.
func (s *Server) Close() {
	s.Stall(false)
	_ = s.http.Close()
	<-s.done
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopTimers()
	s.leader = false
}

// URL is the server's address.
func (s *Server) URL() string { return "http://" + s.gate.Addr().String() }

// Requests counts requests by method and endpoint, such as "GET kv". Blocking queries have the suffix
// "?index", and reads that are not consistent "?stale".
func (s *Server) Requests() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.requests)
}

// kind returns the key of a request in Requests.
func kind(r *http.Request, path string) string {
	k := r.Method + " " + path
	if r.Method != http.MethodGet {
		return k
	}
	query := r.URL.Query()
	if query.Has("index") {
		k += "?index"
	}
	if !query.Has("consistent") {
		k += "?stale"
	}
	return k
}

// ServeHTTP applies the active faults and routes the request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.Split(strings.TrimPrefix(r.URL.Path, "/v1/"), "/")
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 2*maxValue))
	if err != nil {
		http.Error(w, "Request body too large", http.StatusRequestEntityTooLarge)
		return
	}
	s.mu.Lock()
	s.requests[kind(r, path[0])]++
	for s.stalled != nil {
		stalled := s.stalled
		s.mu.Unlock()
		select {
		case <-stalled:
		case <-r.Context().Done():
			return
		}
		s.mu.Lock()
	}
	defer s.mu.Unlock()
	switch {
	case s.refusal != nil:
		s.refusal.write(w)
	case !s.leader:
		http.Error(w, "No cluster leader", http.StatusInternalServerError)
	case s.token != "" && r.Header.Get("X-Consul-Token") != s.token:
		http.Error(w, "Permission denied: token with AccessorID '00000000-0000-0000-0000-000000000002' lacks permission", http.StatusForbidden)
	case r.URL.Query().Has("ns") || r.URL.Query().Has("partition"):
		http.Error(w, "Invalid query parameter: namespaces and partitions are a Consul Enterprise feature", http.StatusBadRequest)
	case path[0] == "session" && len(path) > 1:
		s.session(w, r, path[1:], body)
	case path[0] == "txn" && r.Method == http.MethodPut:
		s.transaction(w, body)
	case path[0] == "kv" && r.Method == http.MethodGet:
		s.read(w, r)
	case path[0] == "kv" && r.Method == http.MethodPut:
		s.write(w, r, body)
	case path[0] == "kv" && r.Method == http.MethodDelete:
		s.clear(query{key: key(r), prefix: r.URL.Query().Has("recurse")})
		answer(w, http.StatusOK, true)
	default:
		http.NotFound(w, r)
	}
}

func answer(w http.ResponseWriter, code int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(v) // the client may be gone
}

// change wakes blocking queries and returns the index of a new write. s.mu must be held.
func (s *Server) change() uint64 {
	s.state.index++
	close(s.changed)
	s.changed = make(chan struct{})
	return s.state.index
}
