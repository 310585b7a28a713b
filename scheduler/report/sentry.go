package report

import (
	"errors"
	"maps"
	"net/url"
	"path"
	"slices"
	"time"
)

func (s *Sentry) prepare(o *outgoing) (sender, error) {
	endpoint, auth, err := parseDSN(o.secrets[0])
	if err != nil {
		return nil, err
	}
	event, err := s.event(o.report, o.reporter.cfg.Version)
	if err != nil {
		return nil, err
	}
	// An envelope has three lines: its header, the header of the event, and the event.
	envelope := encode(object{"event_id": o.report.ID()}) + encode(object{"type": "event"}) + encode(event)
	return o.httpSender(httpRequest{
		url: endpoint, contentType: "application/x-sentry-envelope", headers: []Header{{"X-Sentry-Auth", auth}},
		body: envelope, timeout: 30 * time.Second, noID: true,
	}), nil
}

// parseDSN returns the URL to which events of a DSN are sent, and their credentials.
func parseDSN(dsn string) (endpoint, auth string, err error) {
	u, err := url.Parse(dsn)
	if err != nil {
		u = &url.URL{}
	}
	prefix, project := path.Split(u.Path)
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	isComplete := u.Hostname() != "" && u.User.Username() != "" && project != ""
	if !isHTTP || !isComplete {
		return "", "", errors.New("the dsn is not valid") // the original error would reveal the secret URL
	}
	auth = "Sentry sentry_version=7, sentry_client=yacron2, sentry_key=" + u.User.Username()
	if secret, ok := u.User.Password(); ok {
		auth += ", sentry_secret=" + secret
	}
	return u.Scheme + "://" + u.Host + path.Join("/", prefix, "api", project, "envelope") + "/", auth, nil
}

// event returns the payload described at https://develop.sentry.dev/sdk/data-model/event-payloads/.
func (s *Sentry) event(report *Report, version string) (object, error) {
	w := report.variables()
	subject, message, err := w.message(nil, s.Body)
	if err != nil {
		return nil, err
	}
	if s.Body == nil {
		message = subject + "\n" + message
	}
	fingerprint := slices.Clone(s.Fingerprint)
	if fingerprint == nil { // groups the events of one job on one host
		fingerprint = []string{"yacron2", "{{ environment.HOSTNAME or node }}", "{{ name }}"}
	}
	for i, template := range fingerprint {
		if fingerprint[i], err = w.text(&template, ""); err != nil {
			return nil, err
		}
	}
	level := s.Level
	if report.Problem != nil && s.Fingerprint == nil {
		fingerprint = problemFingerprint(report)
	}
	if report.Problem != nil && report.recovered() && !s.OwnLevel {
		level = "info"
	}
	extra := object{
		"job": report.Job, "command": s.cut(report.Command()), "shell": report.Shell,
		"success": orNil(report.Success, !report.Lost), "exit_code": report.ExitCode,
	}
	if report.URL != "" {
		extra["url"] = report.URL
	}
	for _, e := range s.Extra {
		if text, ok := e.Value.(string); ok {
			e.Value = s.cut(text)
		}
		extra[e.Key] = e.Value
	}
	event := object{
		"event_id": report.ID(), "timestamp": time.Now().UTC(), "level": level, "message": s.cut(message),
		"environment": s.Environment, "platform": "other", "logger": "yacron2", "server_name": report.shownHost(), "release": version,
		"fingerprint": orNil(fingerprint, len(fingerprint) > 0),
		"tags":        object{"job": report.Job, "hook": report.Hook},
		"contexts":    object{"extra": extra},
	}
	maps.DeleteFunc(event, func(_ string, value any) bool { return value == nil || value == "" })
	return event, nil
}

// problemFingerprint gives each problem its own issue, whichever node sends it. Recoveries are kept apart, because
// any event reopens a resolved issue.
func problemFingerprint(report *Report) []string {
	if report.recovered() {
		return []string{"yacron2", report.subject(), "recovered"}
	}
	return []string{"yacron2", report.subject()}
}

// cut truncates text to MaxStringLength characters.
func (s *Sentry) cut(text string) string {
	switch limit := s.MaxStringLength; {
	case limit <= 0 || first(text, limit) == text:
		return text
	case limit > 3:
		return first(text, limit-3) + "..."
	default:
		return first(text, limit)
	}
}
