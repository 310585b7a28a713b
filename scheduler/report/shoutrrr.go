package report

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/nicholas-fedor/shoutrrr/pkg/types"
)

// Shoutrrr parses the URLs and builds the requests. The text, the connections and the retries are those of this package,
// so that these services behave like all other receivers.

// shoutrrrTimeout limits the requests for one recipient. Matrix needs up to four requests, and Signal is slow.
const shoutrrrTimeout = 30 * time.Second

// scheme is one kind of Shoutrrr URL.
type scheme struct {
	format string // for hints
	open   func(*url.URL) (delivery, error)
}

func (s scheme) receiverAt(u *url.URL) (delivery, error) {
	invalid := "this " + u.Scheme + " URL cannot be used: "
	if u.Fragment != "" { // The library would ignore the rest of the URL.
		return delivery{}, &URLError{invalid + "it contains #", "write # as %23"}
	}
	d, err := s.open(u)
	if err != nil {
		reason := newRedactor(u.String()).Replace(rootCause(err).Error())
		return delivery{}, &URLError{invalid + reason, "the format is " + s.format}
	}
	return d, nil
}

// rootCause returns the innermost error. The library quotes parts of the URL in the errors that wrap it.
func rootCause(err error) error {
	switch wrapper := err.(type) { //nolint:errorlint // This function walks the chain itself.
	case interface{ Unwrap() []error }:
		return rootCause(wrapper.Unwrap()[0])
	case interface{ Unwrap() error }:
		if cause := wrapper.Unwrap(); cause != nil {
			return rootCause(cause)
		}
	}
	return err
}

// channel is a service of Shoutrrr that is reached over HTTP.
type channel struct {
	service interface {
		types.ContextSender
		types.HTTPClientSetter
	}
	// compose returns the text. It may also change the configuration of service, for example to set a title.
	compose func(*message) string
	// recipients points into the configuration of service. It is nil unless each recipient needs its own request.
	recipients *[]string
	// hasPriority is set if the service derives a priority from the level of a message.
	hasPriority bool
	// skipsVerification is set if the URL turns off the verification of certificates.
	skipsVerification bool
}

var errSkipsVerification = errors.New("skiptlsverify is not supported, so install the server's CA on this machine")

func (c channel) delivery() (delivery, error) {
	if c.skipsVerification {
		return delivery{}, errSkipsVerification
	}
	return delivery{prepare: c.prepare}, nil
}

func (c channel) prepare(o *outgoing) (sender, error) {
	m, err := newMessage(o)
	if err != nil {
		return nil, err
	}
	t := &channelTransfer{channel: c, outgoing: o, text: c.compose(m), params: types.Params{}, to: []string{""}}
	if c.recipients != nil {
		t.to = slices.Clone(*c.recipients)
	}
	if c.hasPriority && !o.report.Success {
		t.params.SetLevel(types.Warning)
	}
	return t.send, nil
}

// channelTransfer delivers one message, over all attempts. Like a mail, the message is repeated only for the recipients
// that have not received it.
type channelTransfer struct {
	channel  channel
	outgoing *outgoing
	text     string
	params   types.Params

	to      []string // recipients that have neither received the message nor been refused
	refused error    // the permanent refusals so far
}

// send makes one attempt for each remaining recipient.
func (t *channelTransfer) send(ctx context.Context) (answer string, err error) {
	var deferred []string
	var deferral error
	for _, recipient := range t.to {
		status, err := t.sendTo(ctx, recipient)
		_, isTemporary := errors.AsType[*temporary](err)
		switch {
		case err == nil:
			answer = status
			t.outgoing.partlyAccepted = true
		case isTemporary:
			deferred = append(deferred, recipient)
			deferral = err
		default:
			t.refused = joinErrors(t.refused, err)
		}
	}
	t.to = deferred
	return answer, joinErrors(t.refused, deferral)
}

// sendTo sends the message to one recipient, and returns the status of the last response.
func (t *channelTransfer) sendTo(ctx context.Context, recipient string) (status string, err error) {
	ctx, cancel := context.WithTimeout(ctx, t.outgoing.timeout(shoutrrrTimeout))
	defer cancel()
	if t.channel.recipients != nil {
		*t.channel.recipients = []string{recipient}
	}
	client := &channelClient{outgoing: t.outgoing, abort: cancel}
	t.channel.service.SetHTTPClient(client)
	err = t.channel.service.SendContext(ctx, t.text, &t.params)
	return client.status, cmp.Or(client.failure, err)
}

// channelClient makes the requests of one attempt. It ends the attempt at the first failure, so that the library cannot
// retry on its own.
type channelClient struct {
	outgoing *outgoing
	abort    context.CancelFunc

	status  string // of the last response
	failure error  // says whether to retry, which the errors of the library do not
}

// Do implements types.HTTPClient.
func (c *channelClient) Do(req *http.Request) (*http.Response, error) {
	if c.failure != nil {
		return nil, c.failure
	}
	resp, err := c.exchange(req)
	if err != nil {
		c.failure = err
		c.abort()
		return nil, err
	}
	c.status = resp.Status
	return resp, nil
}

// exchange returns only successful responses.
func (c *channelClient) exchange(req *http.Request) (*http.Response, error) {
	reporter := c.outgoing.reporter
	q := httpRequest{repeatable: c.outgoing.prefersDuplicate()}
	req.Header.Set("User-Agent", reporter.userAgent())
	req.Host = "" // the host of the URL, also after a redirect
	resp, err := reporter.exchange(req, q.repeatable)
	if err != nil || resp.StatusCode < 300 {
		return resp, err
	}
	defer resp.Body.Close()
	return nil, q.refusal(resp, readAnswer(resp))
}
