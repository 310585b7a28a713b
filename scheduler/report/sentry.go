package report

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"path"
	"time"
)

// sentryDelivery sends one event.
type sentryDelivery struct{ *Sentry }

func (d *sentryDelivery) kind() string { return "sentry" }

func (d *sentryDelivery) lane(*Report) string { return d.DSN.key() }

func (d *sentryDelivery) secrets() ([]string, error) {
	dsn, err := d.DSN.Resolve()
	return []string{dsn}, err
}

func (d *sentryDelivery) prepare(r *Reporter, report *Report, secrets []string) (sender, error) {
	endpoint, auth, err := parseDSN(secrets[0])
	if err != nil {
		return nil, err
	}
	event, err := d.event(r, report)
	if err != nil {
		return nil, err
	}
	body, err := event.envelope()
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (string, error) { return r.sendEnvelope(ctx, endpoint, auth, body) }, nil
}

// parseDSN returns the URL to which events of a DSN are sent, and their credentials.
func parseDSN(dsn string) (endpoint, auth string, err error) {
	u, err := url.Parse(dsn)
	if err != nil {
		u = &url.URL{}
	}
	prefix, project := path.Split(u.Path)
	if u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.User.Username() == "" || project == "" {
		return "", "", errors.New("the dsn is not valid") // the error would show it
	}
	auth = "Sentry sentry_version=7, sentry_client=yacron2, sentry_key=" + u.User.Username()
	if secret, ok := u.User.Password(); ok {
		auth += ", sentry_secret=" + secret
	}
	return u.Scheme + "://" + u.Host + path.Join("/", prefix, "api", project, "envelope") + "/", auth, nil
}

// sentryEvent has the attributes of https://develop.sentry.dev/sdk/data-model/event-payloads/
// that are sent.
type sentryEvent struct {
	ID          string                    `json:"event_id"`
	Timestamp   time.Time                 `json:"timestamp"`
	Level       string                    `json:"level,omitempty"`
	Message     string                    `json:"message,omitempty"`
	Environment string                    `json:"environment,omitempty"`
	Platform    string                    `json:"platform"`
	Logger      string                    `json:"logger"`
	ServerName  string                    `json:"server_name,omitempty"`
	Release     string                    `json:"release,omitempty"`
	Tags        map[string]string         `json:"tags"`
	Fingerprint []string                  `json:"fingerprint,omitempty"`
	Contexts    map[string]map[string]any `json:"contexts"`
}

// envelope returns what Sentry accepts: a header, the header of the event, and the event, one
// a line.
func (e *sentryEvent) envelope() ([]byte, error) {
	var b bytes.Buffer
	for _, line := range []any{map[string]string{"event_id": e.ID}, map[string]string{"type": "event"}, e} {
		if err := json.NewEncoder(&b).Encode(line); err != nil {
			return nil, err
		}
	}
	return b.Bytes(), nil
}

func (d *sentryDelivery) event(r *Reporter, report *Report) (*sentryEvent, error) {
	w := report.variables()
	var message string
	var err error
	if d.Body == nil {
		message, err = w.both()
	} else {
		message, err = w.text(d.Body, "")
	}
	if err != nil {
		return nil, err
	}
	fingerprint := d.Fingerprint
	if fingerprint == nil {
		fingerprint = defaultFingerprint[:]
	}
	event := &sentryEvent{
		ID: report.ID(), Timestamp: time.Now().UTC(), Level: d.Level, Message: d.cut(message), Environment: d.Environment,
		Platform: "other", Logger: "yacron2", ServerName: report.Node, Release: r.cfg.Version,
		Tags: map[string]string{"job": report.Job, "hook": string(report.Hook)},
	}
	for _, template := range fingerprint {
		part, err := w.text(&template, "")
		if err != nil {
			return nil, err
		}
		event.Fingerprint = append(event.Fingerprint, part)
	}
	extra := map[string]any{
		"job": report.Job, "command": d.cut(report.Command()), "shell": report.Shell, "success": orNil(report.Success, !report.Lost),
		"exit_code": nil,
	}
	if report.ExitCode != nil {
		extra["exit_code"] = *report.ExitCode
	}
	for _, e := range d.Extra {
		value := e.Value
		if text, ok := value.(string); ok {
			value = d.cut(text)
		}
		extra[e.Key] = value
	}
	event.Contexts = map[string]map[string]any{"extra": extra}
	return event, nil
}

// cut truncates text to MaxStringLength characters.
func (d *sentryDelivery) cut(text string) string {
	limit := d.MaxStringLength
	if limit <= 0 {
		return text
	}
	short, more := first(text, limit)
	if !more {
		return text
	}
	if limit > 3 {
		short, _ = first(short, limit-3)
		short += "..."
	}
	return short
}

func (r *Reporter) sendEnvelope(ctx context.Context, endpoint, auth string, body []byte) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, r.limits.sentry)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Content-Type", "application/x-sentry-envelope")
	req.Header.Set("User-Agent", r.userAgent())
	req.Header.Set("X-Sentry-Auth", auth)
	return r.request(req, false)
}
