package report

import (
	"context"
	"errors"
	"net/http"
	"strings"
)

// webhookDelivery sends one HTTP request.
type webhookDelivery struct {
	*Webhook
	repeatable bool // the receiver deduplicates reports
}

func (d *webhookDelivery) kind() string { return "webhook" }

func (d *webhookDelivery) lane(*Report) string { return d.URL.key() }

func (d *webhookDelivery) secrets() ([]string, error) {
	url, err := d.URL.Resolve()
	if err != nil {
		return nil, err
	}
	secrets := []string{url}
	for _, h := range d.Headers {
		secrets = append(secrets, h.Value)
		if _, token, ok := strings.Cut(h.Value, " "); ok {
			secrets = append(secrets, token) // of Authorization: Bearer token
		}
	}
	return secrets, nil
}

func (d *webhookDelivery) prepare(r *Reporter, report *Report, secrets []string) (sender, error) {
	w := report.variables()
	text, err := w.both()
	if err != nil {
		return nil, err
	}
	body := ""
	if d.Body == nil {
		body, err = chatMessage(text, report.Node, secrets[0])
	} else {
		w["default_text"] = text
		body, err = w.text(d.Body, "")
	}
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (string, error) { return d.send(ctx, r, report.ID(), secrets[0], body) }, nil
}

func (d *webhookDelivery) send(ctx context.Context, r *Reporter, id, url, body string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, d.Method, url, strings.NewReader(body))
	if err != nil {
		return "", errors.New("the url or the method is not valid") // the error would show it
	}
	req.Header.Set("Content-Type", d.ContentType)
	req.Header.Set("User-Agent", r.userAgent())
	req.Header.Set("Idempotency-Key", id)
	for _, h := range d.Headers {
		if strings.EqualFold(h.Name, "Host") {
			req.Host = h.Value
			continue
		}
		req.Header.Set(h.Name, h.Value)
	}
	if user := req.URL.User; user != nil && req.Header.Get("Authorization") == "" {
		password, _ := user.Password()
		req.SetBasicAuth(user.Username(), password)
	}
	return r.request(req, d.repeatable)
}

func (r *Reporter) userAgent() string {
	if r.cfg.Version == "" {
		return "yacron2"
	}
	return "yacron2/" + r.cfg.Version
}
