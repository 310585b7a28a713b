package agentsim

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// webhook is the address of the receiver of all reports. No wire to it is ever cut.
const webhook = "127.0.0.1:1"

// report is a message that it has received. The JSON names are those of the template variables.
type report struct {
	from  *node
	at    time.Time
	id    string // receivers drop a report whose ID they know
	route string // the path of the URL, without its slash

	Hook      string    `json:"hook"`
	Job       string    `json:"name"`
	Firing    time.Time `json:"firing"`
	RunID     string    `json:"run_id"`
	Reason    string    `json:"fail_reason"`
	Check     string    `json:"sla_check"`
	Trouble   string    `json:"trouble"`
	Recovered bool      `json:"recovered"`

	Title    string    `json:"problem_title"`
	Text     string    `json:"problem_text"`
	Problems []problem `json:"problems"`
}

// problem has what the API and the messages of onProblem both say about a problem.
type problem struct {
	Key, Code, Job, Cause string
	Jobs                  []string
}

func (r report) String() string {
	return fmt.Sprintf("%s of %s%s %s from %s at %s, recovered %t: %s", r.Hook, r.Job, r.Trouble, clock(r.Firing), r.from, clock(r.at), r.Recovered, r.Reason)
}

func hook() object {
	var fields []string
	for name := range strings.FieldsSeq("hook name firing run_id fail_reason sla_check trouble recovered problem_title problem_text problems") {
		fields = append(fields, fmt.Sprintf(`"%s": {{ %[1]s|default(none)|tojson }}`, name))
	}
	return object{"report": object{"webhook": object{"url": object{"value": "http://" + webhook}, "body": "{" + strings.Join(fields, ", ") + "}"}}}
}

// receive returns a connection to the webhook.
func (m *machine) receive() net.Conn {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		request, err := http.ReadRequest(bufio.NewReader(server))
		if err != nil {
			return
		}
		r := report{from: m.node, at: time.Now(), Hook: "heartbeat"} // the only request without a body
		if request.Method == http.MethodPost {
			err = json.NewDecoder(request.Body).Decode(&r)
			if status := m.webhookError.Load(); status != 0 {
				fmt.Fprintf(server, "HTTP/1.1 %d Error\r\nContent-Length: 0\r\n\r\n", status)
				return
			}
		}
		if err == nil && m.alive.Err() == nil {
			r.route = strings.TrimPrefix(request.URL.Path, "/")
			r.id = request.Header.Get("Idempotency-Key")
			m.logf("report %v", r)
			m.locked(func() { m.reports = append(m.reports, r) })
		}
		_, _ = io.WriteString(server, "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
	}()
	return client
}

func (w *world) received(hooks ...string) (list []report) {
	w.locked(func() { list = slices.Clone(w.reports) })
	return slices.DeleteFunc(list, func(r report) bool { return !slices.Contains(hooks, r.Hook) })
}

// checkReports checks that each failure is reported once, and no firing that has run as missed.
func (w *world) checkReports(processes []*process) {
	failures, misses := w.received("onFailure"), w.received("onMiss")
	for _, p := range processes {
		ended := p.result.FinishedAt
		reports := slices.DeleteFunc(slices.Clone(failures), func(r report) bool { return r.RunID != p.id })
		if !p.cancelled.Load() && !w.hit(p.on.node, ended, ended.Add(5*time.Second), down) && len(reports) != p.result.ExitCode &&
			!w.hit(p.on.node, p.result.StartedAt, ended.Add(30*time.Second), func(f fault) bool { return f.kind == "leave" }) && // the runs of a removed node are lost
			(len(reports) == 0 || !w.hit(p.on.node, ended, time.Now(), wipe) && !w.repeated(p.job, p.firing)) {
			w.broken("reports of a failure", p, reports)
		}
		for _, r := range misses {
			if slices.Contains(w.backfills, attempt{job: p.job, firing: p.firing}) && strings.Contains(r.Reason, " firings from ") {
				continue // it stands for the others, and must keep its ID
			}
			if r.Job == p.job && r.Firing.Equal(p.firing) && r.at.After(p.result.StartedAt) && w.always(p.job, "clusterPolicy", leader) &&
				!strings.Contains(r.Reason, "is not known") && !(w.regroups && strings.Contains(r.Reason, "was changed")) {
				w.broken("false report", p, r)
			}
		}
	}
}

// host returns the node that the report of an EveryNode job is about. Another node sends onLate for one that is down or gone.
func (r report) host() string {
	if rest, forOther := strings.CutPrefix(r.Reason, "node "); forOther && r.Hook == "onLate" {
		return strings.Fields(rest)[0]
	}
	return r.from.name
}

// checkIDs checks that no report hides another one from a receiver.
func (w *world) checkIDs() {
	byID := make(map[string]report)
	for _, r := range w.received("onFailure", "onMiss", "onLate", "onTrouble") {
		old, known := byID[r.id]
		own := r.Job != "" && w.always(r.Job, "clusterPolicy", everyNode) && (r.RunID == "" || r.Hook == "onLate") // the owner may report a run of another node
		if known && (old.Hook != r.Hook || old.Job != r.Job || !old.Firing.Equal(r.Firing) || old.Recovered != r.Recovered || own && old.host() != r.host()) {
			w.broken("same ID", old, r)
		}
		byID[r.id] = r
	}
}

// checkAlerts checks that each problem has a recovery, and that none begins without faults.
func (w *world) checkAlerts() {
	alerts := w.received("onLate", "onTrouble")
	for i, a := range alerts {
		switch {
		case a.Recovered, w.volatile && a.Trouble == "no-data-dir", w.mayHalt(a.Job):
		case a.at.After(w.began.Add(calmFrom)) && w.always(a.Job, "uses", nil):
			w.broken("false alarm", a)
		case a.Job != "broken" && !w.always(a.Job, "absent", nil): // a restart may have followed its removal
		case !w.hit(a.from, a.at, time.Now(), wipe) && w.always(a.Job, "uses", nil) &&
			!slices.ContainsFunc(alerts[i+1:], func(b report) bool { return b.Job == a.Job && b.Trouble == a.Trouble }):
			w.broken("no recovery", a)
		}
	}
}
