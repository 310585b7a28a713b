package health

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

const toResume = "To resume"

// paused finds a pause that applies wherever the job runs.
func (s subject) paused() *api.Condition {
	if s.Pause == nil {
		return nil
	}
	return &api.Condition{
		Kind: api.ConditionPaused, Detail: PauseText(s.Pause) + s.pauseEffect(),
		Advice: toResume, Command: ResumeJob(s.Job, s.Pause), Remedy: &api.Remedy{Action: api.RemedyResume, Job: s.Name},
	}
}

// pausedOnNodes finds the pauses of single nodes. Other nodes do not take over, so the job stops if
// it is paused on all nodes that would run it.
func (s subject) pausedOnNodes() *api.Condition {
	if len(s.PausedOn) == 0 || s.Pause != nil {
		return nil
	}
	pauses := strings.Join(lists.Map(s.PausedOn, func(p api.Pause) string { return PauseText(&p) }), "; ")
	c := &api.Condition{Kind: api.ConditionNodePause, Advice: toResume, Command: Resume(s.Name, &s.PausedOn[0])}
	c.Remedy = &api.Remedy{Action: api.RemedyResume, Job: s.Name}
	switch others := s.unpausedRunners(); {
	case len(others) > 0:
		c.Detail = pauses + "; it still runs on " + list(others)
	case len(s.Runners) == 0:
		c.Detail = pauses + "; it is not known which node runs it"
	default:
		c.Kind = api.ConditionPaused
		c.Detail = pauses + "; no other node takes over" + s.pauseEffect()
	}
	return c
}

func (s subject) unpausedRunners() []string {
	return slices.DeleteFunc(slices.Clone(s.Runners), func(node string) bool {
		return slices.ContainsFunc(s.PausedOn, func(p api.Pause) bool { return p.Node == node })
	})
}

// pauseEffect says what a pause does to a step, which has no firings to skip.
func (s subject) pauseEffect() string {
	if len(s.After) == 0 {
		return ""
	}
	return "; its rounds wait"
}

// PauseText says where and until when a job is paused, by whom, and why.
func PauseText(p *api.Pause) string {
	var text string
	if p.Match == "*" && !p.Labels.IsZero() {
		text = "with all jobs that have " + strings.Join(jobset.Pairs(p.Labels.Map()), ", ") + ", "
	} else if p.Match != "" {
		text = "with all jobs matching " + jobset.Target{Pattern: p.Match, Labels: p.Labels.Map()}.Text() + ", "
	}
	if p.Everywhere {
		text += "on all nodes "
	} else if p.Node != "" {
		text += "on " + p.Node + " "
	}
	if p.Until.IsZero() {
		text += "until it is resumed"
	} else {
		text += "until " + instantText(p.Until)
	}
	if p.By != "" {
		text += " by " + string(p.By)
	}
	if p.Note != "" {
		text += ": " + string(p.Note)
	}
	return text
}

// ResumeJob is Resume for a job that may belong to one host.
func ResumeJob(job *api.Job, p *api.Pause) string {
	if job.Host != "" && !p.Everywhere {
		return shell.Command("resume", job.Name, "-node", job.Host)
	}
	return Resume(job.Name, p)
}

// Resume returns the command that ends a pause of a job.
func Resume(job string, p *api.Pause) string {
	labels := jobset.Options(p.Labels.Map())
	switch {
	case p.Match == "*" && len(labels) > 0:
		return "yacron2 resume " + shell.Join(labels...)
	case p.Match != "":
		return "yacron2 resume -match " + shell.Join(append([]string{p.Match}, labels...)...)
	}
	return shell.Command("resume", job)
}
