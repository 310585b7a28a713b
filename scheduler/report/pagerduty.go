package report

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"time"
)

// Limits of an event of PagerDuty. A whole one may have 512 KB.
const (
	maxPagerDutySummary = 1024      // characters
	maxPagerDutyText    = 100 << 10 // bytes; JSON may need twice as many
	maxPagerDutyKey     = 255       // characters, or bytes
)

// event opens an alert, or resolves it after a success. Further failures of the job are added to the
// open alert.
func (p *PagerDuty) event(m *message) (httpRequest, error) {
	r := m.report
	key := "yacron2 " + r.subject()
	if len(key) > maxPagerDutyKey {
		key = fmt.Sprintf("yacron2 %x", sha256.Sum256([]byte(key)))
	}
	event := object{"routing_key": m.secrets[0], "event_action": "resolve", "dedup_key": key}
	if !r.Success {
		summary, _ := first(m.subject, maxPagerDutySummary)
		payload := object{
			"summary": summary, "source": cmp.Or(printable(r.Node), "yacron2"), "severity": p.Severity, "component": r.Job, "class": string(r.Hook),
			"custom_details": object{"report": shorten(m.body, maxPagerDutyText), "run_id": r.RunID, "report_id": r.ID()},
		}
		if !r.FinishedAt.IsZero() {
			payload["timestamp"] = r.FinishedAt.UTC().Format(time.RFC3339)
		}
		event["event_action"], event["payload"], event["client"] = "trigger", payload, "yacron2"
	}
	body := encode(event)
	return httpRequest{url: p.URL, body: body, repeatable: true}, nil
}
