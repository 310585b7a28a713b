package confine

import (
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// section has the rows for one kind of message, by the names of its parts.
type section map[string]row

// row says what becomes of one part of a message. The zero value leaves the part out.
type row struct {
	allowed bool
	refused bool    // the whole message fails, so that its sender learns of it
	parts   section // of an allowed part that is a message itself
	check   check   // of an allowed part whose value matters
}

var (
	allow  = row{allowed: true}
	ignore = row{}
	refuse = row{refused: true}
)

func allowParts(parts section) row { return row{allowed: true, parts: parts} }
func allowIf(c check) row          { return row{allowed: true, check: c} }

// Connections.
var (
	protocols = section{
		"yacron2-gossip/1": allow,
		roster.Protocol:    allow, // see membersRequest
		"http/1.1":         refuse,
	}
	streams = section{
		"r": allow,  // see request
		"s": allow,  // see storeMessage
		"t": allow,  // It asks for the time.
		"c": allow,  // It makes contact for itself, or asks how long a holder has been silent.
		"p": allow,  // A packet only makes the voter ask for the worker's state.
		"m": refuse, // The messages of memberlist name no sender.
	}
)

// What a worker sends of its own accord.
var (
	request = section{
		"type":    allowIf(typed((*sender).knownRequestType)),
		"version": allow,
		"known":   allow,
		"pool":    allow, // It only selects whether the answer has the whole pool or its changes.
		"ballot":  allowIf(typed((*sender).ownOneShots)),
		"records": allowParts(recordsMessage),
	}
	requestTypes = section{
		"state":   allow, // The answer is limited to its scope.
		"sync":    allow,
		"reboot":  allow,
		"records": allow,

		"summaries": refuse,
	}
	recordsMessage = section{
		"changes":    allowIf(typed((*sender).ownChanges)),
		"excerpt":    allowIf(typed((*sender).excerptOfOwnJobs)),
		"question":   allowParts(question),
		"room":       ignore,
		"marks":      refuse,
		"pauses":     refuse,
		"silences":   refuse,
		"planned":    refuse,
		"seen":       refuse,
		"output":     refuse,
		"fetch":      refuse,
		"missed":     refuse,
		"older":      refuse,
		"former":     refuse,
		"formerUpto": refuse,
		"orphans":    refuse,
		"essentials": refuse,
	}
	question = section{
		"apply":    allowParts(applyQuestion),
		"drained":  allowIf(seldom), // It concerns the sender alone.
		"jobs":     refuse,
		"search":   refuse,
		"among":    refuse,
		"lines":    refuse,
		"tail":     refuse,
		"output":   refuse,
		"order":    refuse,
		"starts":   refuse,
		"pause":    refuse,
		"activity": refuse,
		"round":    refuse,
		"orders":   refuse,
		"loaded":   refuse,
		"archive":  refuse,
		"sample":   refuse,
	}
	applyQuestion = section{
		"fetch":   allow,
		"offset":  allow,
		"changes": allow,
		"update":  allowIf(seldom), // Without commit, it reads the current version.
		"commit":  refuse,
		"check":   refuse,
		"dry_run": refuse,
		"from":    refuse,
	}
	membersRequest = section{
		"protocol":            allow,
		"program":             allow,
		"knows_workers":       ignore,
		"knows_confined":      ignore,
		"knows_large_rosters": ignore,
		"listed_in":           allow,
		"leave":               allow, // It removes the sender alone.
		"job_set":             ignore,
		"portable":            ignore,
		"as_worker":           allow,
		"join":                allow, // It repeats a join that was interrupted.
		"body":                allowParts(section{}),
		"removed":             ignore,
		"roster":              ignore,
		"settings":            ignore,
		"reaches_majority":    ignore,
		"duplicate":           ignore,
		"away":                ignore,
		"later":               ignore,
		"distribution":        ignore,
		"signers":             ignore,
		"error":               ignore,
		"refused":             ignore,
		"unknown_key":         ignore,
		"received":            ignore,
		"answered":            ignore,
	}
)

// What a worker answers.
var (
	response = section{
		"error":   allow,
		"state":   allow, // see report. The summaries of its jobs are shown under its name.
		"records": allowParts(recordsReply),
		"answer":  ignore,
		"votes":   ignore,
		"brief":   ignore,
		"pool":    ignore,

		"unchanged": allow,
		"summaries": allow,
	}
	recordsReply = section{
		"output":  allow, // It is asked only about its own runs.
		"answer":  allowParts(answer),
		"origin":  ignore,
		"node":    ignore,
		"has":     ignore,
		"changes": ignore,
		"more":    ignore,
		"pauses":  ignore,
		"seen":    ignore,
		"excerpt": ignore,

		"silences":       ignore,
		"mergedSilences": allow,
		"planned":        ignore,
		"mergedPlanned":  allow,
	}
	answer = section{
		"differences": allow,
		"tail":        allow,
		"output":      allow,
		"start":       allow,
		"no_starts":   allow,
		"unsearched":  allow,
		"pause":       allow,
		"activity":    allow, // It is asked only about the pauses of its own jobs.
		"round":       allow, // It is asked only if a user has named it.
		"orders":      allowIf(typed((*sender).ownOrders)),
		"load_failed": allow,
		"sample":      allow,
		"found":       allowIf(typed((*sender).ownMatches)),
		"apply":       allowParts(applyAnswer),
		"archive":     allowParts(archiveAnswer),
	}
	// Package apply turns the findings of a confined worker into warnings.
	applyAnswer = section{
		"version":         allow,
		"error":           allow,
		"disabled":        allow,
		"already_invalid": allow,
		"pending":         allow,
		"job_set_id":      allow,
		"portable_id":     allow,
		"errors":          allow,
		"warnings":        allow,
		"fetching":        allow, // It delays an apply only by a limited time.
		"sums":            ignore,
		"agreed":          ignore,
		"bundle":          ignore,
		"chunk":           ignore,
	}
	archiveAnswer = section{
		"cursor":  allow,
		"more":    allow,
		"offered": allow,
		"records": allowIf(typed((*sender).ownArchivedRecords)),
		"began":   ignore,
		"expired": ignore,
		"pruned":  ignore,
		"gaps":    ignore,
	}
)

// Messages that are decoded already. Their rows have the names of Go fields.
var (
	// report.go checks the lists.
	report = section{
		"NodeName":       allow, // Gossip compares it with the key.
		"InstanceID":     allow, // Gossip compares it with the name.
		"JobSetID":       allow,
		"PortableID":     allow,
		"Policy":         allow,
		"ElectLeader":    allow,
		"Stopping":       allow,
		"Lacks":          allow,
		"Members":        allow,
		"MutualAgreeing": allow,
		"RanRebootJobs":  allow,
		"RebootHolders":  allow,
		"Size":           ignore,
		"QuorateVouched": ignore,
	}
	// store.go checks the requests.
	storeMessage = section{
		"Requests": allow,
		"Beat":     allow,
		"From":     ignore,
		"To":       ignore,
		"Members":  ignore,
		"Replies":  ignore,
	}
	beat = section{
		"Process":     allow,
		"SeenProcess": allow,
		"SeenUpto":    allow,
		"Fetch":       allow, // It gets only the keys in its scope.
		"Configured":  ignore,
		"Copies":      ignore,
		"Upto":        ignore,
	}
	// records.go checks the replica ID, the node and each entry.
	batch = section{
		"ReplicaID": allow,
		"Node":      allow,
		"After":     allow,
		"Upto":      allow,
		"Entries":   allow,
		"Whole":     allow,
		"Running":   allow,
		"Floor":     ignore,
		"Received":  ignore,
		"Paged":     ignore,
		"Asked":     ignore,
		"Relay":     ignore,
	}
)

// annotationKinds has the rule for each kind of annotation. nil leaves the annotation out.
var annotationKinds = map[string]*annotationRule{
	history.SkipKind:          allowAnnotationIf((*sender).aboutOwnFirings),
	history.HostDismissalKind: allowAnnotationIf((*sender).aboutOwnFailures),
	history.DismissalKind:     nil,
	history.AwayDismissalKind: nil,
	history.ReleaseKind:       allowAnnotationIf((*sender).aboutOwnClaim),
	history.TombstoneKind:     allowAnnotationIf((*sender).aboutOwnRun),
	history.HostJobKind:       allowAnnotationIf((*sender).aboutOwnJob),
	history.NodePauseKind:     allowAnnotationIf((*sender).aboutOwnPause),
	history.SelfReportKind:    allowAnnotationIf((*sender).aboutOwnProblems),
	"schedules":               allowAnnotationIf(aboutItself[trail.ScheduleSetPart]),
	"action":                  allowAnnotationIf(aboutItself[api.Action]),
	"load":                    allowAnnotationIf((*sender).aboutOwnLoad),
	"member":                  nil,
	"loss":                    nil,
}
