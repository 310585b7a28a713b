package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

// These codes of troubles are also checks of onTrouble, as is api.CodeMemberMissing.
const (
	CodeNoQuorum    = "no-quorum"
	CodeConflict    = "conflict"
	CodeJobsDiffer  = "jobs-differ"
	CodeNoDataDir   = "no-data-dir"
	CodeCertificate = "certificate"
	CodeDisk        = "disk"
)

// The other codes of troubles.
const (
	CodeReload  = "reload-failed"
	CodeApply   = "apply-failed"
	CodeCluster = "cluster" // The backend or the member list has a problem on one node.
	CodeClock   = "clock"   // This code is also used for a job that a wrong clock has stopped.
	CodeSignal  = "cannot-signal"

	CodeUnconfirmed  = "end-unconfirmed" // The container engine does not confirm the end of a run.
	CodeKeptFiles    = "files-kept"
	CodeAmbiguous    = "ambiguous-setting"
	CodeAlertsDiffer = "alerts-differ"

	codeDiskFull    = "disk-full"
	codeOutput      = "output-dropped"
	codeLog         = "log-blocked"
	codeHostJobs    = "too-many-host-jobs"
	codeIgnored     = "not-in-effect"
	codeUndelivered = "undelivered"
	codeMember      = "member"
	codeNoMajority  = "no-majority"
	codeOneWay      = "one-way"
	codeSettings    = "settings-differ"
	codeMore        = "more"
)

// Trouble returns a problem of a node, or of the cluster if node is "". The subjects distinguish
// several problems with the same code.
func Trouble(code, node, cause string, subjects ...string) Problem {
	key := Key(slices.Concat([]string{api.KindTrouble, code, node}, subjects)...)
	return Problem{Grace: DefaultGrace, Key: key, Kind: api.KindTrouble, Code: code, Node: node, Cause: cause}
}

// UnconfirmedRun returns the trouble of a node whose container engine does not confirm the end of a job's run.
func UnconfirmedRun(node, job, reason string) Problem {
	p := Trouble(CodeUnconfirmed, node, "A run of "+job+" counts as running until its end is confirmed, but "+reason, job)
	p.Jobs, p.Grace = []string{job}, time.Minute
	p.Repair = "Check the engine. If you are sure that the run has ended, on " + node + ": " + shell.Join("yacron2", "cancel", "-lost", job)
	return p
}

// NodeTroubles returns what is wrong with the machine of a node, and with the parts of its configuration.
func NodeTroubles(node *api.Node, warnings []api.Problem) (troubles []Problem) {
	add := func(code, cause string, subjects ...string) {
		troubles = append(troubles, Trouble(code, node.Name, cause, subjects...))
	}
	if node.Disk != nil && node.Disk.Full {
		add(codeDiskFull, "The disk of dataDir is nearly full, so no more output is stored. Free some space, or lower history.maxSize.")
	}
	if node.Disk != nil && node.Disk.Error != "" {
		add(CodeDisk, "Records cannot be written: "+node.Disk.Error+".")
	}
	if node.Disk != nil && node.Disk.OutputError != "" && !node.Disk.Full {
		add(codeOutput, "The output of jobs is not stored: "+node.Disk.OutputError+". Check the free space, the free inodes and the permissions of dataDir.")
	}
	if node.LogBlocked {
		add(codeLog, "The agent's log or standard output is blocked, so lines are dropped, and jobs that write there directly hang. Check the program that reads it.")
	}
	if node.TooManyHostJobs {
		add(codeHostJobs, "The hosts have more than 100,000 jobs of their own, so further ones are not listed or monitored. "+
			"Replace the jobs that many hosts have in common with EveryNode jobs.")
	}
	for _, w := range warnings {
		if w.Ignored {
			add(codeIgnored, "Not in effect: "+ConfigText(w)+".", w.File, w.Job, w.Key)
		}
	}
	for _, u := range node.Undelivered {
		add(codeUndelivered, undeliveredText(u, node.Name), receiverName(u))
	}
	return troubles
}

// EmptiedFile returns the message about a configuration file that has lost its jobs.
func EmptiedFile(node, file string, jobs int) Problem {
	p := Trouble(api.CodeFileEmptied, node, "The file "+file+" has become empty, which has removed "+countText(jobs, "job")+".", boundedPart(file))
	p.Repair = "If that was not intended, restore the file."
	p.Grace = 0
	return p
}

// UnfinishedOrder returns the message about an order that has left work.
func UnfinishedOrder(o *api.Order) Problem {
	cause := fmt.Sprintf("The %s by %s has ended with %d of them done", OrderText(o), o.By, o.Done)
	if o.State == api.OrderGivenUp {
		cause += ", because " + o.Reason
	}
	p := Trouble(api.CodeOrderUnfinished, o.Node, cause+".", o.ID)
	p.Repair, p.Grace = "To finish the work: "+o.Command, 0
	return p
}

// OrderText describes an order, as in "repair of 3 firings of export".
func OrderText(o *api.Order) string {
	kind, jobs := "backfill", strings.Join(o.Jobs, ", ")
	if o.Kind == api.OrderRepair {
		kind = "repair"
	}
	if len(o.Jobs) > 3 {
		jobs = countText(o.JobCount, "job")
	}
	return fmt.Sprintf("%s of %s of %s", kind, countText(o.Total, "firing"), jobs)
}

// AfterFailedReload says what is in effect after a failed reload. See api.ConfigStatus.SettingsLoaded.
func AfterFailedReload(settingsLoaded bool) string {
	if settingsLoaded {
		return "the old jobs stay in effect, but the host's own settings were reloaded"
	}
	return "the old configuration stays in effect"
}

// ConfigText describes a finding in a configuration, without quoting its line.
func ConfigText(p api.Problem) string {
	text := cmp.Or(p.File, p.Key)
	if p.Line > 0 {
		text += fmt.Sprint(":", p.Line)
	}
	if p.Job != "" {
		text += ", job " + p.Job
	}
	if text != "" {
		text += ": "
	}
	text += p.Message
	if p.Hint != "" {
		text += "; " + p.Hint
	}
	return text
}

// receiverName identifies a receiver in the text and in the key of a problem.
func receiverName(u api.Undelivered) string {
	if u.Route == "" {
		return u.Reporter
	}
	return u.Reporter + " (route " + u.Route + ")"
}

func undeliveredText(u api.Undelivered, node string) string {
	// Without -node, the test would come from the node that has taken over.
	retest := func(job ...string) string {
		return "After a fix, on " + node + ", run `" + shell.CommandWith("report test", job, "-node", node) + "`."
	}
	loss := fmt.Sprintf("was not delivered by %s at %s: %s.", receiverName(u), instantText(u.At), u.Error)
	if u.Hook == "onProblem" {
		return fmt.Sprintf("The %s report %s %s", u.Hook, loss, retest())
	}
	if u.Job == "" {
		return fmt.Sprintf("The %s report %s", u.Hook, loss)
	}
	return fmt.Sprintf("The %s report of %s %s %s", u.Hook, u.Job, loss, retest(u.Job))
}

// MemberTroubles returns what is wrong with the members that answer, besides what onTrouble reports.
func MemberTroubles(c *api.Cluster) (troubles []Problem) {
	for _, m := range c.Roster {
		inNoVote := m.Name == c.NodeName && c.NoVote != ""
		if m.Note != "" && !inNoVote {
			troubles = append(troubles, Trouble(codeMember, m.Name, m.Name+" ("+cmp.Or(m.Address, "confined")+") "+m.Note+"."))
		}
	}
	for _, p := range JudgedPeers(c) {
		if code, cause := peerTrouble(c, &p); code != "" {
			troubles = append(troubles, Trouble(code, string(p.NodeName), cause))
		}
	}
	return troubles
}

// JudgedPeers returns the peers whose status can be a problem for the answering node.
func JudgedPeers(c *api.Cluster) []api.Peer {
	return slices.DeleteFunc(slices.Clone(c.Peers), func(p api.Peer) bool { return p.Away || p.Indirect })
}

// peerTrouble says why a peer with the same jobs does not count towards the quorum. The code is "" if it does.
func peerTrouble(c *api.Cluster, p *api.Peer) (code, cause string) {
	name := PeerName(p)
	tellsMembers := len(p.Members) > 0 && c.InstanceID != ""
	countsThisNode := slices.ContainsFunc(p.Members, func(m api.ToldMember) bool { return m.InstanceID == c.InstanceID && m.Agreed })
	switch {
	case p.Status != api.PeerAgreed:
	case tellsMembers && !countsThisNode:
		return codeOneWay, name + " has the same jobs, but does not count this node toward its quorum. Run `yacron2 members` there to see why."
	case p.Impaired:
		return CodeDisk, "The disk of " + name + " fails or hangs, so the node does not count toward a majority, and becomes the leader only if no other node can. Run `yacron2 status` there."
	case p.Clock != nil && p.Clock.Excessive:
		return CodeClock, fmt.Sprintf("The clock of %s differs from this node's by %+.3fs: Leader jobs need clocks that differ by less than 2 s. Synchronize both clocks with NTP.", name, p.Clock.Ahead)
	case p.NoMajority && len(SettingsDifferences(c, p)) == 0: // Different settings are reported as the cause.
		return codeNoMajority, name + " is connected to this node, but does not reach a majority of the voters, so it runs no Leader jobs. " +
			"Run `yacron2 members` there to see which connections fail."
	}
	return "", ""
}

// PeerName returns the name of a peer, if that is known, with its address.
func PeerName(p *api.Peer) string {
	if p.NodeName == "" || p.Confined { // The Host of a confined worker already contains its name.
		return p.Host
	}
	return string(p.NodeName) + " (" + p.Host + ")"
}
