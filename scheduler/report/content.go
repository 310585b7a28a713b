package report

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/run"
)

// The default templates.
const (
	defaultSubject = `{% if sample %}Test: {% endif %}{% if problem_title %}{{ problem_title }}{% elif grouped %}{{ grouped }} more reports{% elif trouble %}Cluster: {{ fail_reason }}{% else %}Job {{ name }} {% if approval %}waits for approval{% elif sla_check == "maxConsecutiveFailures" %}{% if recovered %}no longer fails{% else %}keeps failing{% endif %}{% elif recovered %}is no longer overdue{% elif sla_check %}is overdue{% elif success %}completed{% elif missed %}did not run{% elif lost %}ended with an unknown result{% else %}failed{% endif %}{% endif %}`

	defaultBody = `{% if problem_title %}{{ problem_text }}
{{ details }}
{% else %}` + defaultHookBody + `{% endif %}`

	defaultHookBody = `{% if grouped or sla_check or approval %}{{ cause }}
{% elif trouble %}{% elif missed %}The firing of {{ firing }} did not run: {{ cause }}
{% elif lost %}It is not known whether the job succeeded: {{ cause }}
{% elif not success %}The job failed: {{ cause }}
{% endif %}{% if not grouped %}{{ details }}
{% if description %}{{ description }}
{% endif %}{% endif %}` + defaultOutput

	defaultOutput = `{% if grouped or missed or trouble or approval %}{% elif captured_stdout and stderr %}
Standard output:
{{ captured_stdout }}

Standard error:
{{ stderr }}
{% elif captured_stdout %}{{ captured_stdout }}
{% elif stderr %}{{ stderr }}
{% elif error_line %}Output: {{ error_line }}
{% elif not sla_check %}(no output was captured)
{% endif %}`
)

// variables returns the template variables of the report.
func (r *Report) variables() templateData {
	stdout := r.stdoutForUser()
	stdoutText := stdout.plain()
	v := templateData{
		"name":        r.Job,
		"description": r.description(),
		"labels":      valuesOf(r.Labels),
		"command":     r.Line,
		"shell":       r.Shell,
		"schedule":    r.Schedule,
		"hook":        string(r.Hook),
		"success":     r.Success,
		"lost":        r.Lost,
		"missed":      r.Hook == OnMiss,
		"approval":    r.Hook == OnApproval,
		"sample":      r.Sample,
		"grouped":     orNil(len(r.Group), len(r.Group) > 0),
		"fail_reason": orNil(r.FailReason, r.FailReason != ""),
		"cause":       orNil(r.cause(), r.cause() != ""),
		"details":     r.details(),
		"exit_code":   nil,
		"stdout":      orNil(stdoutText, stdout.Captured),
		"stderr":      orNil(r.Stderr.plain(), r.Stderr.Captured),
		"error_line":  SingleLine(r.ErrorLine),
		"environment": orNil(environ(r.Environ), r.Environ != nil),
		"values":      valuesOf(r.Values),
		"run_id":      r.RunID,
		"report_id":   r.ID(),
		"url":         orNil(r.URL, r.URL != ""),
		"node":        r.Node,
		"trigger":     r.Trigger,
		"attempt":     r.Attempt,
		"firing":      instant(r.Firing),
		"started_at":  instant(r.StartedAt),
		"finished_at": instant(r.FinishedAt),
		"duration":    orNil(r.FinishedAt.Sub(r.StartedAt).Seconds(), !r.StartedAt.IsZero()),

		"captured_stdout": orNil(stdoutText, r.Stdout.Captured), // for the default templates

		"trouble": nil, "sla_check": nil, "recovered": r.recovered(), "threshold_seconds": nil, "observed_seconds": nil, "last_success_at": nil,
	}
	if r.Problem != nil {
		r.addProblemVariables(v)
	} else if l := r.Alarm; r.Hook == OnTrouble && l != nil {
		v["trouble"] = l.Check
	} else if l != nil && r.Hook != OnApproval {
		v["sla_check"] = l.Check
		v["threshold_seconds"] = int(l.Limit.Seconds())
		v["observed_seconds"] = orNil(int(l.Observed.Seconds()), l.Observed > 0)
		v["last_success_at"] = instant(l.LastSuccess)
	}
	if r.Argv != nil {
		v["command"] = r.Argv
	}
	if r.ExitCode != nil {
		v["exit_code"] = *r.ExitCode
	}
	return v
}

func (r *Report) cause() string { return cmp.Or(r.Cause, r.FailReason) }

// details returns a sentence with the node and, for a run, its scheduled time, attempt and duration.
func (r *Report) details() string {
	if r.Attempt == 0 {
		return "Reported by node " + r.Node + "."
	}
	text := "Node " + cmp.Or(r.RanOn, r.Node)
	if r.Firing.IsZero() {
		text += ", not scheduled (" + r.Trigger + ")"
	} else {
		text += ", scheduled for " + rfc3339(r.Firing)
	}
	text += fmt.Sprint(", attempt ", r.Attempt)
	if !r.StartedAt.IsZero() && !r.Lost {
		text += ", took " + run.DurationText(r.FinishedAt.Sub(r.StartedAt))
	}
	return text + "."
}

func orNil(value any, present bool) any {
	if !present {
		return nil
	}
	return value
}

func instant(t time.Time) any {
	return orNil(rfc3339(t), !t.IsZero())
}

func valuesOf(values map[string]string) variables {
	v := make(variables, len(values))
	maps.Copy(v, values)
	return v
}

func environ(entries []string) variables {
	v := make(variables, len(entries))
	for _, entry := range entries {
		if name, value, ok := strings.Cut(entry, "="); ok {
			v[name] = value
		}
	}
	return v
}

// defaults holds the default templates, because compiling one takes far longer than rendering it.
var defaults = map[string]func() (*compiledTemplate, error){
	defaultSubject: sync.OnceValues(func() (*compiledTemplate, error) { return compile(defaultSubject) }),
	defaultBody:    sync.OnceValues(func() (*compiledTemplate, error) { return compile(defaultBody) }),
}

// templateData renders the templates of one report with its variables.
type templateData map[string]any

// text renders template, or the default template standard if template is nil.
func (w templateData) text(template *string, standard string) (text string, err error) {
	var compiled *compiledTemplate
	if template != nil {
		compiled, err = compile(*template)
	} else {
		compiled, err = defaults[standard]()
	}
	if err == nil {
		text, err = compiled.render(w)
	}
	if err != nil {
		return "", fmt.Errorf("template: %w", err)
	}
	return text, nil
}

// message renders a subject, as one line, and a body. nil selects the default template.
func (w templateData) message(subjectTemplate, bodyTemplate *string) (subject, body string, err error) {
	if subject, err = w.text(subjectTemplate, defaultSubject); err == nil {
		body, err = w.text(bodyTemplate, defaultBody)
	}
	return oneLine(subject), body, err
}
