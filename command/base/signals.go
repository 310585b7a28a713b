package base

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// UntilStopped returns a context that ends with an interrupt, SIGTERM, a hangup or one of some more signals. A second
// signal ends the process at once.
func UntilStopped(ctx context.Context, more ...os.Signal) (context.Context, context.CancelFunc) {
	signals := append([]os.Signal{os.Interrupt, syscall.SIGTERM}, more...)
	if !signal.Ignored(syscall.SIGHUP) { // Subscribing would undo the effect of nohup.
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(ctx, signals...)
	context.AfterFunc(ctx, stop)
	return ctx, stop
}
