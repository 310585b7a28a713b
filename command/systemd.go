package command

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"
)

// States for sd_notify.
const (
	stateReady    = "READY=1"
	stateStopping = "STOPPING=1"
	stateAlive    = "WATCHDOG=1"
)

// notifier reports the state of the agent to systemd, as sd_notify(3) does. The zero value does
// nothing.
type notifier struct {
	conn     net.Conn      // nil: not started by systemd
	watchdog time.Duration // interval that systemd allows between two reports; 0: none needed
}

// newNotifier returns the notifier that the environment asks for.
func newNotifier(getenv func(string) string) (*notifier, error) {
	path := getenv("NOTIFY_SOCKET")
	if path == "" {
		return &notifier{}, nil
	}
	conn, err := net.Dial("unixgram", path)
	if err != nil {
		return &notifier{}, fmt.Errorf("NOTIFY_SOCKET: %w", err)
	}
	n := &notifier{conn: conn}
	// Children inherit these variables: WATCHDOG_PID names the process that they are for.
	pid := getenv("WATCHDOG_PID")
	if micros, err := strconv.ParseInt(getenv("WATCHDOG_USEC"), 10, 64); err == nil && micros > 0 &&
		(pid == "" || pid == strconv.Itoa(os.Getpid())) {
		n.watchdog = time.Duration(micros) * time.Microsecond
	}
	return n, nil
}

// notify sends a state and ignores errors.
func (n *notifier) notify(state string) {
	if n.conn != nil {
		_, _ = n.conn.Write([]byte(state))
	}
}

// keepAlive reports to the watchdog, at half of its interval, each time that alive returns,
// until ctx ends.
func (n *notifier) keepAlive(ctx context.Context, alive func()) {
	if n.watchdog == 0 {
		return
	}
	tick := time.NewTicker(n.watchdog / 2)
	defer tick.Stop()
	for {
		alive()
		n.notify(stateAlive)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (n *notifier) close() {
	if n.conn != nil {
		_ = n.conn.Close()
	}
}
