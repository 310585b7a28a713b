package report

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"hash/crc32"
)

// Limits of PagerDuty.
const (
	maxPagerDutySummary = 1024      // characters
	maxPagerDutyText    = 100 << 10 // bytes; JSON may need twice as many, and an event may have 512 KB
	maxPagerDutyKey     = 255       // characters, or bytes
)

// Alert connects the report of a run or a missed firing to the state of its PagerDuty alert. Its functions
// may be called from any goroutine.
type Alert struct {
	// Node is set if each node has its own alert for the job.
	Node string
	// Attempt is called before each attempt. It returns false if the event is no longer needed.
	Attempt func() bool
	// Delivered is called once PagerDuty has accepted the event.
	Delivered func()
}

// delivery returns the delivery of a job's events. The events are sent one at a time, because PagerDuty drops a resolve
// that overtakes its trigger. The events are not grouped: PagerDuty does that itself.
func (p *PagerDuty) delivery(job string) delivery {
	return delivery{
		kind: "pagerduty", queueKey: fmt.Sprint(p.IntegrationKey.key(), " ", crc32.ChecksumIEEE([]byte(job))%queueConcurrency), concurrency: 1,
		persistent: true, sources: []Secret{p.IntegrationKey}, prepare: p.prepare,
	}
}

func (p *PagerDuty) prepare(o *outgoing) (sender, error) {
	m, err := newMessage(o)
	if err != nil {
		return nil, err
	}
	send := o.httpSender(p.event(m, o.report.Success))
	switch alert := o.report.Alert; {
	case o.report.Sample && !o.report.Success:
		return func(ctx context.Context) (string, error) {
			answer, err := send(ctx)
			if err != nil {
				return answer, err
			}
			if _, err := o.httpSender(p.event(m, true))(ctx); err != nil {
				return answer, fmt.Errorf("the test alert was opened, but not resolved: %w", err)
			}
			return answer, nil
		}, nil
	case alert != nil:
		return func(ctx context.Context) (answer string, err error) {
			if !alert.Attempt() {
				return "", nil
			}
			if answer, err = send(ctx); err == nil {
				alert.Delivered()
			}
			return answer, err
		}, nil
	}
	return send, nil
}

// event opens an alert, or resolves it. Further failures of the job are added to the open alert.
func (p *PagerDuty) event(m *message, resolve bool) httpRequest {
	r := m.report
	key := "yacron2 " + r.subject()
	if len(key) > maxPagerDutyKey {
		key = fmt.Sprintf("yacron2 %x", sha256.Sum256([]byte(key)))
	}
	event := object{"routing_key": m.secrets[0], "event_action": "resolve", "dedup_key": key}
	if !resolve {
		payload := object{
			"summary": first(m.subject, maxPagerDutySummary), "source": cmp.Or(m.node, "yacron2"), "severity": p.Severity, "component": r.Job, "class": string(r.Hook),
			"custom_details": object{"report": shorten(m.body, maxPagerDutyText), "run_id": r.RunID, "report_id": r.ID()},
		}
		if !r.FinishedAt.IsZero() {
			payload["timestamp"] = rfc3339(r.FinishedAt)
		}
		if r.URL != "" {
			event["links"] = []object{{"href": r.URL, "text": linkText}}
		}
		event["event_action"] = "trigger"
		event["payload"] = payload
		event["client"] = "yacron2"
	}
	return httpRequest{url: p.URL, contentType: "application/json", body: encode(event), repeatable: true}
}
