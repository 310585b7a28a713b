package control

import (
	"context"
	"errors"
	"net/http/httptrace"
	"time"

	"github.com/yacron2/yacron2/api"
)

// A stalled connection looks like a job that prints nothing. A command that waits therefore gives up a silent stream, reads
// the run's record, and opens the stream again.

// StreamPatience is how long a stream may be silent after it has begun. Tests shorten it.
var StreamPatience = 30 * time.Second

var errSilent = errors.New("the agent has sent nothing for a long time")

type lineTaker = func(api.LogLine) error

// untilSilent passes the lines of a stream to take. It returns errSilent if the stream has begun, and has then been silent
// for StreamPatience. The time that take needs does not count.
func untilSilent(ctx context.Context, take lineTaker, stream func(context.Context, lineTaker) (api.LogEnd, error)) (api.LogEnd, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	limit := StreamPatience
	timer := time.AfterFunc(time.Hour, func() { cancel(errSilent) }) // The client limits the wait for the first byte.
	defer timer.Stop()
	trace := &httptrace.ClientTrace{GotFirstResponseByte: func() { timer.Reset(limit) }}

	end, err := stream(httptrace.WithClientTrace(ctx, trace), func(line api.LogLine) error {
		timer.Stop()
		defer timer.Reset(limit)
		return take(line)
	})
	if err != nil && errors.Is(context.Cause(ctx), errSilent) {
		return end, errSilent
	}
	return end, err
}
