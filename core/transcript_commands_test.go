package core

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// run carries out the commands of a transcript, and returns what has happened.
func (w *world) run(script string) string {
	w.output.Reset()
	for line := range strings.Lines(script) {
		if words := strings.Fields(line); len(words) > 0 {
			w.command(words[0], words[1:])
			w.settle()
		}
	}
	return w.output.String()
}

func (w *world) command(name string, args []string) {
	switch name {
	case "single":
		w.lane, w.nodes = Local, w.nodes[:1]
	case "node":
		w.addNode(args[0])
	case "job":
		w.define(w.parseJob(JobID(args[0]), args[1:]))
	case "remove":
		w.jobs = slices.DeleteFunc(w.jobs, func(j *testJob) bool { return j.ID == JobID(args[0]) })
	case "cpu-slots":
		w.cpuSlots = w.parseNumber(args[0])
	case "load":
		for _, n := range w.named(args) {
			n.load()
		}
	case "until":
		w.passTime(w.parseTime(args[0]))
	case "set-clocks":
		w.now = w.parseTime(args[0])
	case "owner":
		w.owners = args
		w.clusterChanged()
	case "pause":
		w.pauses[JobID(args[0])] = append(w.pauses[JobID(args[0])], Span{w.now, w.parseTime(args[2]) - 1})
		w.clusterChanged()
	case "cancel":
		w.cancel(JobID(args[0]))
	case "replicate":
		w.replicate(slices.Contains(args, "inferred"))
	case "backup":
		w.backUp()
	case "lose-writes":
		w.loseWrites()
	case "ask":
		w.named(args[:1])[0].ask(w.parseRequest(args[1:]))
	default:
		fault := faults[name]
		if fault == nil {
			w.t.Fatalf("unknown command %q", name)
		}
		for _, n := range w.named(args) {
			fault(n)
		}
		w.clusterChanged()
	}
}

// faults are the commands that take a list of nodes.
var faults = map[string]func(*node){
	"crash":     (*node).crash,
	"wipe":      (*node).wipe,
	"boot":      (*node).boot,
	"freeze":    func(n *node) { n.frozen = true },
	"thaw":      func(n *node) { n.frozen = false },
	"cut":       func(n *node) { n.setCutOff(true) },
	"reconnect": func(n *node) { n.setCutOff(false) },
	"half-cut": func(n *node) {
		n.setCutOff(true)
		n.stillHeard = true
	},
	"get-copies": func(n *node) {
		for key, value := range n.store {
			n.loop.Observe(key, value)
		}
	},
	"forget-contact":       func(n *node) { n.lastContact = 0 },
	"lose-contacts":        func(n *node) { n.losesContacts = true },
	"drain":                func(n *node) { n.drained = true },
	"hide":                 func(n *node) { n.hidden = true },
	"delay-writes":         func(n *node) { n.delaysWrites = true },
	"clock-back-and-forth": func(n *node) { n.loop.setClock(Clock{Uptime: n.loop.clock.Uptime}) }, // until the next reading
	"finish-writes": func(n *node) {
		n.delaysWrites = false
		n.finishWrites(true)
	},
	"lose-replies": func(n *node) {
		n.delaysWrites = false
		n.finishWrites(false)
	},
	"write-and-half-cut": func(n *node) {
		n.delaysWrites = false
		n.finishWrites(false)
		n.setCutOff(true)
		n.stillHeard = true
	},
	"drop-writes": func(n *node) {
		for _, w := range n.writes {
			n.loop.Failed(w.key, n.clock())
		}
		n.delaysWrites, n.writes = false, nil
		n.setCutOff(true)
		n.stillHeard = true
	},
	"write-and-crash": func(n *node) {
		n.finishWrites(false)
		n.crash()
	},
}

// named returns the nodes with some names, or all.
func (w *world) named(names []string) []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return len(names) > 0 && !slices.Contains(names, n.name) })
}

func (w *world) parseJob(name JobID, settings []string) *testJob {
	j := &testJob{Job: Job{ID: name, Deadline: 30_000}, every: 1, maxWaiting: 1000}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		switch key {
		case "every":
			j.every = hours(w.parseDuration(value) / hour)
		case "moved":
			j.moved = w.parseDuration(strings.TrimPrefix(value, "-"))
			if value[0] == '-' {
				j.moved = -j.moved
			}
		case "after":
			j.After = Names{}.IDs(strings.Split(value, ","))
		case "from":
			j.Sources = Names{}.IDs(strings.Split(value, ","))
			for _, source := range w.jobs {
				source.IsSource = source.IsSource || slices.Contains(j.Sources, source.ID)
			}
		case "polls":
			j.Retry.Polls, j.Retry.Interrupted = true, true
		case "parameters":
			j.HasParameters = true
		case "allDone":
			j.AllDone = true
		case "approval":
			j.Approval = true
		case "disabled":
			j.Disabled = true
		case "unable":
			j.Unable = true
		case "onlyIfLastSucceeded":
			j.OnlyIfLastSucceeded = true
		case "preferLeader":
			j.preferLeader, j.PreferLeader = true, true
		case "final":
			j.failsForGood = true
		case "unkillable":
			j.unkillable = true
		case "slowToCancel":
			j.cancelTakes = 10_000
		case "forbid":
			j.Concurrency = Forbid
		case "replace":
			j.Concurrency = Replace
		case "run-once":
			j.OnMissed = RunOnce
		case "run-all":
			j.OnMissed = RunAll
		case "deadline":
			j.Deadline = w.parseDuration(value)
		case "splay":
			j.splay = w.parseDuration(value)
			j.Deadline += j.splay
		case "missedWithin":
			j.MissedWithin = w.parseDuration(value)
		case "retryAfter":
			delay := w.parseDuration(value)
			j.Retry = Retry{Maximum: 3, InitialDelay: delay, MaximumDelay: delay, Multiplier: 1, Interrupted: j.Retry.Interrupted}
		case "endless":
			j.Retry.Maximum = -1
		case "elsewhere":
			j.Retry.Elsewhere = true
		case "interrupted":
			j.Retry.Interrupted = true
		case "lostAfter":
			j.ContactLimit = ContactLimit{LostAfter: w.parseDuration(value), KillTimeout: 30_000}
		case "uses":
			j.Uses = []string{value}
		case "usesOnNode":
			j.Uses = []string{NodeLimit(value)}
		case "maxWaiting":
			j.maxWaiting = w.parseNumber(value)
		case "takes":
			j.takes = w.parseDuration(value)
		case "unmet":
			j.unmet = w.parseNumber(value)
		case "fails":
			j.fails = w.parseNumber(value)
		default:
			w.t.Fatalf("unknown setting %q", setting)
		}
	}
	return j
}

// parseRequest reads ACTION JOB [FIRING [if-not-repeated] [and JOB] [knows TIME] [done JOB] [trial JOB] [again [with]] [as-trial] [JOB=RESULT[@[ASKED]]]...].
func (w *world) parseRequest(args []string) Request {
	actions := map[string]Action{"start": StartJob, "backfill": Backfill, "approve": Approve, "reject": Reject, "cancel-retries": CancelRetries}
	q := Request{Action: actions[args[0]], Job: JobID(args[1]), At: w.now, Again: slices.Contains(args, "again")}
	if args[0] == "repair" {
		q.Action, q.Again, q.IsRepair = Backfill, true, true
	}
	if last := len(args) - 1; args[last] == "as-trial" {
		q.ID, args = NewRequestID(0, true), args[:last]
	}
	if i := slices.Index(args, "knows"); i >= 0 {
		q.KnownUpTo = w.parseTime(args[i+1])
	}
	if i := slices.Index(args, "done"); i >= 0 {
		q.Done = []JobID{JobID(args[i+1])}
	}
	if i := slices.Index(args, "trial"); i >= 0 {
		q.Trials = []JobID{JobID(args[i+1])}
	}
	if slices.Contains(args, "with") {
		q.With = []JobID{q.Job}
	}
	if i := slices.Index(args, "and"); i >= 0 {
		q.With = append(q.With, JobID(args[i+1]))
	}
	if slices.Contains(args, "if-not-repeated") {
		q.IfRevision = new(Round).Revision()
	}
	if len(args) > 2 {
		q.Firing = w.parseTime(args[2])
	}
	results := map[string]Result{"succeeded": Succeeded, "failed": Failed, "skipped": Skipped}
	for _, arg := range args {
		job, text, isResult := strings.Cut(arg, "=")
		if !isResult {
			continue
		}
		result, requestedAt, isRecorded := strings.Cut(text, "@")
		put(&q.Ended, JobID(job), results[result])
		if isRecorded && requestedAt != "" {
			put(&q.EndedRequestedAt, JobID(job), w.parseTime(requestedAt))
		} else if isRecorded {
			put(&q.EndedRequestedAt, JobID(job), 0)
		}
	}
	return q
}

func (w *world) parseNumber(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		w.t.Fatal(err)
	}
	return n
}

func (w *world) parseDuration(text string) Time {
	d, err := time.ParseDuration(text)
	if err != nil {
		w.t.Fatal(err)
	}
	return Time(d.Milliseconds())
}

// parseTime reads HH:MM or HH:MM:SS. The hours go on after 23.
func (w *world) parseTime(text string) Time {
	at, unit := midnight, hour
	for part := range strings.SplitSeq(text, ":") {
		at += Time(w.parseNumber(part)) * unit
		unit /= 60
	}
	return at
}

func formatTime(at Time) string {
	seconds := (at - midnight) / 1000
	return strings.TrimSuffix(fmt.Sprintf("%02d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60), ":00")
}

func formatRun(r Run, first Time) string {
	firings := formatTime(r.Firing)
	if r.Firing == 0 {
		firings = "manually"
	} else if first != r.Firing {
		firings = formatTime(first) + ".." + firings
	}
	if r.Attempt > 1 {
		return fmt.Sprintf("%s %s attempt %d", r.Job, firings, r.Attempt)
	}
	return string(r.Job) + " " + firings
}

func formatOutcome(o Outcome) string {
	text := formatRun(o.Run, o.First) + " " + resultNames[o.Result]
	if o.Cause != 0 {
		text += " (" + causeNames[o.Cause] + ")"
	}
	return text
}

var (
	resultNames = map[Result]string{
		Failed: "failed", Cancelled: "cancelled", Lost: "lost", Unknown: "may have run", Missed: "missed", Skipped: "skipped", Blocked: "blocked",
	}
	causeNames = map[Cause]string{
		Late: "late", Down: "down", NoNode: "no node", ClockJump: "clock jump", Superseded: "superseded", Overflow: "overflow",
		Changed: "changed", Moved: "moved", Fenced: "fenced", Paused: "paused", Running: "running", LastFailed: "last failed", Upstream: "upstream",
		Rejected: "rejected", Resolved: "resolved", NoTrace: "no trace", CancelledByUser: "by user", JobMissing: "job missing",
		Released: "released", Unmet: "unmet",
	}
	replyNames = map[Reply]string{
		Accepted: "accepted", Outdated: "outdated", NoSuchJob: "no such job", StillRunning: "still running", HasRun: "has run", MayHaveRun: "may have run",
		NotWaiting: "not waiting", NotReached: "not reached", Unconfirmed: "unconfirmed", NoValues: "no values",
		CurrentFirst: "current first", RoundChanged: "round changed",
	}
)
