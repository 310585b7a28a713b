package report

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// Healthchecks pings a check on healthchecks.io, or a compatible server, when a run starts and ends. The
// check detects missing runs and missing cluster heartbeats.
type Healthchecks struct {
	URL Secret // of the check
}

// maxPing limits the output in a ping, in bytes. Servers keep at least the first 10,000.
const maxPing = 9000

func preparePing(o *outgoing) (sender, error) {
	report := o.report
	address, err := pingAddress(o.secrets[0], report)
	if err != nil {
		return nil, err
	}
	body, method := "", http.MethodGet // some servers support only GET
	if report.Hook != OnStart && report.Hook != OnHeartbeat {
		method = http.MethodPost
		if body, err = withLastOutput(report).variables().text(nil, defaultBody); err != nil {
			return nil, err
		}
		body = report.withLink(body)
	}
	send := o.httpSender(httpRequest{method: method, url: address, contentType: "text/plain; charset=utf-8", body: printable(body), repeatable: true})
	return func(ctx context.Context) (string, error) {
		answer, err := send(ctx)
		if t, ok := errors.AsType[*temporary](err); ok && report.Hook == OnStart {
			err = &temporary{err: t.err} // after a long pause, the run may have ended
		}
		return answer, err
	}, nil
}

// pingAddress returns the URL of a ping. The run ID lets the server distinguish overlapping runs.
func pingAddress(check string, report *Report) (string, error) {
	u, err := url.Parse(check)
	if err != nil || u.Host == "" {
		return "", errors.New("the url is not valid") // the original error would reveal the secret URL
	}
	switch {
	case report.Sample:
		u = u.JoinPath("log") // does not change the state of the check
	case report.Hook == OnStart:
		u = u.JoinPath("start")
	case !report.Success:
		u = u.JoinPath("fail")
	}
	if id := report.RunID; len(id) == 32 {
		query := u.Query()
		query.Set("rid", fmt.Sprintf("%s-%s-%s-%s-%s", id[:8], id[8:12], id[12:16], id[16:20], id[20:]))
		u.RawQuery = query.Encode()
	}
	return u.String(), nil
}

// withLastOutput returns a copy of the report with the end of its output.
func withLastOutput(report *Report) *Report {
	out := *report
	room := maxPing - len(report.URL)
	if report.Stdout.Text != "" && report.Stderr.Text != "" {
		room /= 2
	}
	for _, o := range []*Output{&out.Stdout, &out.Stderr} {
		text := o.plain()
		if len(text) > room {
			text = lastBytes(text, room)
			if _, rest, more := strings.Cut(text, "\n"); more && rest != "" {
				text = rest
			}
			text = "[...]\n" + text
		}
		o.Text = text
	}
	return &out
}
