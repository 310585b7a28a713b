package openapi

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/api"
)

const file = "../../../agent/httpapi/openapi.yaml"

func load(t *testing.T) *Description {
	t.Helper()
	d, err := Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// The description is valid, has no unused components, and describes all operations in the same way.
func TestOpenAPIIsWhole(t *testing.T) {
	c := load(t)
	if err := c.doc.Validate(t.Context(), openapi3.EnableSchemaFormatValidation()); err != nil || c.doc.OpenAPI != "3.1.0" {
		t.Errorf("version %s: %v", c.doc.OpenAPI, err)
	}
	text, err := os.ReadFile(file)
	var raw struct{ Components map[string]map[string]any }
	if err := cmp.Or(err, yaml.Unmarshal(text, &raw)); err != nil {
		t.Fatal(err)
	}
	delete(raw.Components, "securitySchemes")
	for kind, list := range raw.Components {
		for name := range list {
			if ref := "#/components/" + kind + "/" + name; !regexp.MustCompile(ref + `\b`).Match(text) {
				t.Errorf("%s is not used", ref)
			}
		}
	}
	_ = c.doc.WalkSchemas(func(where string, schema *openapi3.SchemaRef) error {
		for _, key := range schema.Value.Required {
			if schema.Value.Properties[key] == nil {
				t.Errorf("%s: %s is required, and not described", where, key)
			}
		}
		return nil
	})
	for _, op := range c.Operations() {
		if op.spec.OperationID == "" || !strings.HasSuffix(op.spec.Summary, ".") {
			t.Errorf("%s: operation id %q, summary %q", op, op.spec.OperationID, op.spec.Summary)
		}
		if len(op.spec.Tags) == 0 || slices.ContainsFunc(op.spec.Tags, func(tag string) bool { return c.doc.Tags.Get(tag) == nil }) {
			t.Errorf("%s: tags %q", op, op.spec.Tags)
		}
		for _, status := range []string{"401", "421", "429"} {
			if slices.Contains(op.Statuses(), status) == op.Public() {
				t.Errorf("%s: status %s", op, status)
			}
		}
	}
}

// Every field of the client's types is described, and the other way round.
func TestOpenAPIHasEveryField(t *testing.T) {
	c := load(t)
	for path, value := range map[string]any{
		"Error": api.ErrorBody{}, "Health": api.Health{}, "JobSetID": api.JobSetID{}, "Problem": api.Problem{}, "ConfigStatus": api.ConfigStatus{},
		"Pause": api.Pause{}, "PauseRequest": api.PauseRequest{}, "ClusterPause": api.ClusterPause{}, "PauseProgress": api.PauseProgress{}, "RunningRun": api.RunningRun{}, "FoundLine": api.FoundLine{}, "SearchResult": api.SearchResult{}, "RemovedRun": api.RemovedRun{}, "RunOutput": api.RunOutput{}, "Run": api.Run{}, "Missed": api.Missed{},
		"Job": api.Job{}, "JobFile": api.JobFile{}, "Job history": api.HistoryEntry{}, "Runs": api.Runs{}, "Runs stats": api.Stats{},
		"JobHealth": api.JobHealth{}, "JobHealth conditions": api.Condition{}, "OpenProblem": api.OpenProblem{}, "Overview": api.Overview{},
		"GroupedJobs": api.GroupedJobs{}, "JobGroup": api.JobGroup{}, "AuditProgress": api.AuditProgress{}, "AuditEnd": api.AuditEnd{},
		"Next": api.Next{}, "Firing": api.Firing{}, "SchedulePreview": api.SchedulePreview{}, "ScheduleError": api.ScheduleError{}, "Why": api.Why{}, "Why fails_since": api.JobChange{}, "Why now": api.WhyNow{}, "Why decisions": api.Decision{},
		"FiringResults": api.FiringResults{}, "FiringResult": api.FiringResult{}, "UndoneFirings": api.UndoneFirings{},
		"RunTotals": api.RunTotals{}, "RunTotal": api.RunTotal{}, "RunTimeline": api.RunTimeline{}, "RunTimeline lanes": api.RunLane{}, "RunSpan": api.RunSpan{},
		"LogLine": api.LogLine{}, "LogEnd": api.LogEnd{}, "Event": api.Event{}, "AgentLine": api.AgentLine{}, "Role": api.Role{}, "Event member": api.Member{}, "Event reload": api.Reload{},
		"Cluster": api.Cluster{}, "Peer": api.Peer{}, "RosterMember": api.RosterMember{}, "Invitation": api.Invitation{}, "Departure": api.Departure{},
		"PlannedPeriod": api.PlannedPeriod{}, "PlannedResult": api.PlannedResult{},
		"RepairPlan": api.RepairPlan{}, "RepairWork": api.RepairWork{}, "RepairWork firings": api.RepairFiring{}, "Dismissal": api.Dismissal{},
		"Silence": api.Silence{}, "SilenceRequest": api.SilenceRequest{}, "UnsilenceRequest": api.UnsilenceRequest{}, "SilenceResult": api.SilenceResult{},
		"Fleet": api.Fleet{}, "Fleet nodes": api.FleetNode{}, "JobSummary": api.JobSummary{}, "JobSummary last": api.LastSummary{},
	} {
		name, inner, nested := strings.Cut(path, " ")
		schema := c.doc.Components.Schemas[name].Value
		if nested {
			if schema = schema.Properties[inner].Value; schema.Items != nil {
				schema = schema.Items.Value
			}
		}
		properties, required := schema.Properties, schema.Required
		fields := map[string]bool{}
		for _, field := range reflect.VisibleFields(reflect.TypeOf(value)) {
			key, options, _ := strings.Cut(field.Tag.Get("json"), ",")
			if key == "-" || field.Anonymous {
				continue
			}
			fields[key] = true
			if properties[key] == nil {
				t.Errorf("%s.%s is not described", path, key)
			}
			if always := options == ""; always != slices.Contains(required, key) && name != "Problem" {
				t.Errorf("%s.%s: always there %v", path, key, always)
			}
		}
		for key := range properties {
			if !fields[key] {
				t.Errorf("%s.%s is described, and there is no such field", path, key)
			}
		}
	}
}

func TestCheck(t *testing.T) {
	c := load(t)
	read := func(name string) string {
		text, err := os.ReadFile("../../../api/testdata/" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const asJSON = "application/json"
	runs := read("runs")
	for _, tt := range []struct {
		path        string
		status      int
		media, body string
		want        string // part of the error
	}{
		{"/jobs/a/runs", 200, asJSON, runs, ""},
		{"/jobs/a/runs", 200, asJSON, strings.Replace(runs, `{`, `{"surprise": 1,`, 1), "surprise"},
		{"/jobs/a/runs", 200, asJSON, strings.Replace(runs, `"outcome"`, `"surprise": 1, "outcome"`, 1), "surprise"},
		{"/jobs/a/runs", 200, asJSON, strings.Replace(runs, `"outcome": "`, `"outcome": "un`, 1), "outcome"},
		{"/jobs/a/runs", 200, asJSON, `{}`, "missing"},
		{"/jobs/a/runs", 200, asJSON, `null`, "null"},
		{"/jobs/a/runs", 200, asJSON, `"ü"`, "ASCII"},
		{"/jobs/a/runs", 200, "text/html", runs, "media type"},
		{"/jobs/a/runs", 418, asJSON, runs, "418"},
		{"/events", 200, "text/event-stream", "data: {}\n\n", "missing"},
		{"/events", 304, "", "", "304"},
		{"/surprise", 200, asJSON, `{}`, "not described"},
		{"/surprise", 404, asJSON, `{}`, ""},
	} {
		err := c.Check("GET", tt.path, tt.status, http.Header{"Content-Type": {tt.media}}, []byte(tt.body))
		response := fmt.Sprintf("response %d of %s with the body %.40q", tt.status, tt.path, tt.body)
		if tt.want == "" {
			assert.NoError(t, err, response)
		} else {
			assert.ErrorContains(t, err, tt.want, response)
		}
	}
}
