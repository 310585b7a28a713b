package health

import (
	"cmp"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// titles are the headlines of a problem while it is open and when it is over.
type titles struct{ open, over string }

// jobTitles completes "Job NAME" for each kind of problem.
var jobTitles = map[string]titles{
	api.ConditionStopped:     {"does not run", "is no longer stopped"},
	api.ConditionFailing:     {"failed", "is no longer listed as failing"},
	api.ConditionMissed:      {"missed a firing", "no longer misses firings"},
	api.ConditionOverdue:     {"is overdue", "is no longer overdue"},
	api.ConditionBlocked:     {"is blocked by an earlier job", "is no longer blocked"},
	api.ConditionLongRunning: {"has a run that lasts too long", "no longer has a run that lasts too long"},
}

// interruptedTitles replaces jobTitles for a run on an unreachable node, which may still succeed.
var interruptedTitles = titles{"has lost contact with its run", "no longer has an unreachable run"}

// undoneTitles replaces jobTitles for the firings that stay undone although the job has succeeded again.
var undoneTitles = titles{"has undone firings", "no longer has undone firings"}

// cleanupTitles replaces jobTitles for a failed cleanup.
var cleanupTitles = titles{"could not clean up", "no longer has a failed cleanup"}

// endingTitles replaces jobTitles and troubleTitles if the reason for the end of a problem is known.
var endingTitles = map[Ending]string{
	EndSucceeded: "no longer fails",
	EndDismissed: "had its problem dismissed",
	EndDisabled:  "was disabled",
	EndRemoved:   "was removed",
	EndMoved:     "was removed",
	EndPaused:    "was paused",
	EndHostGone:  "is no longer checked, because no agent is left",

	EndHostReturned: "Node HOST is back",
	EndHostLeft:     "Node HOST is no longer a member",
}

// troubleTitles holds the titles of each code. HOST is replaced by the affected node, or by "the cluster".
var troubleTitles = map[string]titles{
	CodeNoQuorum:          {"Leader jobs have stopped: no quorum", "Leader jobs run again: the quorum is back"},
	"conflict":            {"Leader jobs have stopped: the nodes' settings conflict", "Leader jobs run again: the conflict is over"},
	"jobs-differ":         {"The nodes have different jobs", "The nodes have the same jobs again"},
	"no-data-dir":         {"Too few nodes have a data directory", "Enough nodes have a data directory"},
	"certificate":         {"A certificate of HOST needs to be renewed", "The certificates of HOST no longer need to be renewed"},
	api.CodeMemberMissing: {"Node HOST does not answer", "Node HOST is no longer listed as missing"},
	api.CodeMemberRemoved: {"Node HOST was removed", "Node HOST was removed"},
	CodeSecondCluster:     {"A second cluster may be running on HOST", "Node HOST is no longer listed as a second cluster"},
	CodeReload:            {"The configuration of HOST failed to load", "The configuration of HOST loads again"},
	CodeApply:             {"The applied jobs are not in effect on HOST", "The applied jobs are in effect on HOST"},
	CodeAmbiguous:         {"The configuration of HOST is ambiguous", "The configuration of HOST is no longer ambiguous"},
	CodeAlertsDiffer:      {"The voters have different settings for alerts", "The voters have the same settings for alerts again"},
	CodeCluster:           {"Node HOST cannot work with the cluster", "Node HOST works with the cluster again"},
	CodeSignal:            {"Node HOST cannot stop job processes", "Node HOST is able to stop job processes again"},
	CodeUnconfirmed:       {"Node HOST cannot confirm the end of a run in a container", "Node HOST no longer waits for the end of a run in a container"},
	CodeDisk:              {"Node HOST cannot write to its disk", "Node HOST can write to its disk again"},
	codeDiskFull:          {"The disk of HOST is nearly full", "The disk of HOST has free space again"},
	codeOutput:            {"Node HOST cannot store the output of jobs", "Node HOST stores the output of jobs again"},
	codeLog:               {"The log of HOST is blocked", "The log of HOST is no longer blocked"},
	CodeKeptFiles:         {"A job on HOST saves files beside its script", "The files that a job had saved on HOST are gone"},
	codeHostJobs:          {"Node HOST cannot monitor the jobs of all hosts", "Node HOST monitors the jobs of all hosts again"},
	codeIgnored:           {"Node HOST ignores a part of its configuration", "Node HOST no longer ignores a part of its configuration"},
	codeUndelivered:       {"Node HOST cannot deliver reports", "Node HOST no longer has undelivered reports"},
	codeMember:            {"The membership of HOST needs attention", "The membership of HOST no longer needs attention"},
	codeOneWay:            {"The connection to HOST works in only one direction", "The connection to HOST works again"},
	CodeClock:             {"The clock of HOST differs from the cluster's", "The clock of HOST agrees with the cluster's again"},
	codeSettings:          {"Node HOST has different cluster settings", "Node HOST has the same cluster settings again"},
	codeMore:              {"Node HOST has more problems than it can list", "Node HOST can list all its problems again"},

	api.CodeFileEmptied:     {"A job file on HOST has become empty", "A job file on HOST has become empty"},
	api.CodeOrderUnfinished: {"A repair or backfill on HOST is unfinished", "A repair or backfill on HOST is unfinished"},

	api.CodeDatesEnd:        {"A file of excepted dates runs out on HOST", "A file of excepted dates no longer runs out on HOST"},
	api.CodeTokenExpires:    {"A reusable token expires", "A reusable token no longer needs to be replaced"},
	api.CodeFailsOnHost:     {"Jobs fail on HOST and succeed elsewhere", "Node HOST is no longer listed as failing its jobs"},
	api.CodeUnstableNetwork: {"Node HOST keeps losing its network connection", "Node HOST no longer loses its network connection"},
}

// foldedTitles replaces troubleTitles for a result of Fold that concerns several hosts. HOST is replaced by their number.
var foldedTitles = map[string]titles{
	api.CodeMemberMissing: {"HOST do not answer", "HOST are no longer listed as missing"},
	api.CodeMemberRemoved: {"HOST were removed", "HOST were removed"},
}

// outageTitles has the titles of each kind of problem for a result of Fold that concerns several jobs.
var outageTitles = map[string]titles{
	api.ConditionMissed:  {"Jobs missed firings during an outage of HOST", "The jobs of HOST no longer miss firings"},
	api.ConditionFailing: {"Runs were interrupted by an outage of HOST", "The interrupted jobs of HOST are no longer listed as failing"},
}

// Title names the job or host of an open problem and says what has happened.
func (p *Problem) Title() string { return p.title(p.titles().open) }

// EndTitle is Title for a problem that is over.
func (p *Problem) EndTitle(ending Ending) string {
	if ending == EndReplaced {
		return "A newer alert has replaced the alert about " + p.foldedTopic()
	}
	if (p.Code == api.CodeInterrupted || p.Code == api.CodeCleanup) && ending == EndSucceeded {
		// The title must not say that the job has succeeded, because the last success may be older than this problem.
		ending = ""
	}
	if p.Job == "" && p.isFolded() { // The hosts and jobs may have recovered for different reasons.
		ending = ""
	}
	onAllHosts := strings.HasPrefix(p.Key+keySeparator, Key(p.Kind, p.Job, "", ""))
	if onAllHosts && (ending.JobIsGone() || ending == EndPaused) {
		// The title omits Node, which is only the node on which the job last ran.
		return "Job " + p.Job + " " + endingTitles[ending]
	}
	return p.title(cmp.Or(endingTitles[ending], p.titles().over))
}

func (p *Problem) titles() titles {
	// A node with a different version may have sent a code that this node does not know.
	unknown := "Trouble on HOST (" + cmp.Or(p.Code, "unknown") + ")"
	switch {
	case p.Job == "" && p.isOutage():
		return outageTitles[p.Kind]
	case p.Job == "" && p.isFolded():
		return foldedTitles[p.Code]
	case p.Job == "":
		return cmp.Or(troubleTitles[p.Code], titles{unknown, unknown + " is over"})
	case p.Code == api.CodeInterrupted:
		return interruptedTitles
	case p.Code == api.CodeUndone:
		return undoneTitles
	case p.Code == api.CodeCleanup:
		return cleanupTitles
	}
	return jobTitles[p.Kind]
}

// foldedTopic names the subject of a folded alert. It uses only the fields that the alert's record stores.
func (p *Problem) foldedTopic() string {
	if p.Job == "" {
		return "an outage of hosts"
	}
	return "job " + p.Job
}

// isFolded reports whether a problem without a job covers several hosts or jobs.
func (p *Problem) isFolded() bool { return p.FoldedHosts > 0 || p.isOutage() }

// isOutage reports whether a problem without a job covers several jobs.
func (p *Problem) isOutage() bool { return outageTitles[p.Kind] != titles{} }

func (p *Problem) title(text string) string {
	where := p.Node
	if p.FoldedHosts > 0 {
		where = countText(p.FoldedHosts, "host")
	}
	switch {
	case p.Job == "":
		return strings.Replace(text, "HOST", cmp.Or(where, "the cluster"), 1)
	case where == "":
		return "Job " + p.Job + " " + text
	}
	return "Job " + p.Job + " " + text + " on " + where
}
