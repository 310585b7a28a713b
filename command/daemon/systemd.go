package daemon

import (
	"context"
	"net"
	"os"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// notifier reports the state of the agent to systemd. Unlike daemon.SdNotify, it keeps its socket
// open, so that the watchdog does not kill an agent that has run out of file descriptors.
type notifier struct {
	conn     net.Conn       // nil: not started by systemd
	watchdog time.Duration  // time limit between two reports; 0: none
	senders  sync.WaitGroup // send in the background, so that a full socket cannot delay a stop
}

// newNotifier returns the notifier that the environment asks for. After an error, it does nothing.
func newNotifier() (n *notifier, err error) {
	n = &notifier{}
	if path := os.Getenv("NOTIFY_SOCKET"); path != "" {
		if n.conn, err = net.Dial("unixgram", path); err == nil { //nolint:gosec // the service manager names the socket
			n.watchdog, _ = daemon.SdWatchdogEnabled(false) // 0 if the variables are invalid
		}
	}
	return n, err
}

// send sends a state and ignores errors. It blocks while the socket is full.
func (n *notifier) send(state string) {
	if n.conn != nil {
		_, _ = n.conn.Write([]byte(state))
	}
}

// status sets the text that systemctl status shows. It waits at most a second.
func (n *notifier) status(text string) {
	sent := make(chan struct{})
	n.senders.Go(func() {
		defer close(sent)
		n.send("STATUS=" + text)
	})
	select {
	case <-sent:
	case <-time.After(time.Second):
	}
}

// close waits for the senders, and gives up on their messages after a second.
func (n *notifier) close() {
	if n.conn != nil {
		defer n.conn.Close()
		_ = n.conn.SetWriteDeadline(time.Now().Add(time.Second))
	}
	n.senders.Wait()
}

// keepAlive reports to the watchdog, at half of its time limit, each time that alive returns,
// until ctx ends.
func keepAlive(ctx context.Context, limit time.Duration, alive func(), report func(state string)) {
	tick := time.NewTicker(limit / 2)
	defer tick.Stop()
	for {
		alive()
		report(daemon.SdNotifyWatchdog)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}
