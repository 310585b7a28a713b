package report

import (
	"context"
	"net/http"
	"strings"
	"time"
)

// serviceTimeout bounds one request to a service.
const serviceTimeout = 10 * time.Second

// service is an HTTP receiver with its own message format.
type service struct {
	name    string
	keys    []Secret // for compose; the first one identifies the destination
	compose func(*message) (payload, error)
}

// message is the content sent to a service. Its only control characters are line feeds and tabs.
type message struct {
	report  *Report
	subject string // one line
	body    string
	secrets []string // the service's keys, "" for those that are not set
}

// payload is a message encoded for a service.
type payload struct {
	url   string
	token string // bearer token; "": none
	body  string // JSON
	// repeatable is true if the service deduplicates messages.
	repeatable bool
}

func (s *service) kind() string { return s.name }

func (s *service) lane(*Report) string { return s.keys[0].key() }

func (s *service) secrets() ([]string, error) {
	secrets := make([]string, len(s.keys))
	for i, key := range s.keys {
		if !key.IsSet() {
			continue
		}
		var err error
		if secrets[i], err = key.Resolve(); err != nil {
			return nil, err
		}
	}
	return secrets, nil
}

func (s *service) prepare(r *Reporter, report *Report, secrets []string) (sender, error) {
	w := report.variables()
	subject, err := w.subject(nil)
	if err != nil {
		return nil, err
	}
	body, err := w.body(nil)
	if err != nil {
		return nil, err
	}
	p, err := s.compose(&message{report, printable(subject), strings.TrimSpace(printable(body)), secrets})
	if err != nil {
		return nil, err
	}
	request := &webhookDelivery{&Webhook{Method: http.MethodPost, ContentType: "application/json", Timeout: serviceTimeout}, p.repeatable}
	if p.token != "" {
		request.Headers = []Header{{"Authorization", "Bearer " + p.token}}
	}
	return func(ctx context.Context) (string, error) { return request.send(ctx, r, report.ID(), p.url, p.body) }, nil
}
