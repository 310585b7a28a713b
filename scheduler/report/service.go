package report

import (
	"net/http"
	"strings"
	"time"
)

// serviceTimeout bounds one request to a service.
const serviceTimeout = 10 * time.Second

// message is the content sent to a service. Its only control characters are line feeds and tabs.
type message struct {
	report  *Report
	subject string // one line
	body    string
	secrets []string // the service's keys, "" for those that are not set
}

// service returns the delivery to a receiver with its own JSON format. The first key identifies the
// destination. compose sets at least the URL and body.
func service(kind string, compose func(*message) (httpRequest, error), keys ...Secret) delivery {
	prepare := func(r *Reporter, report *Report, secrets []string) (sender, error) {
		subject, body, err := report.variables().message(nil, nil)
		if err != nil {
			return nil, err
		}
		q, err := compose(&message{report, printable(subject), strings.TrimSpace(printable(body)), secrets})
		q.method, q.contentType, q.id, q.timeout = http.MethodPost, "application/json", report.ID(), serviceTimeout
		return r.httpSender(q), err
	}
	return delivery{kind: kind, lane: keys[0].key(), group: keys[0].key(), secrets: keys, prepare: prepare}
}
