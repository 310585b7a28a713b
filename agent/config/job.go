package config

import (
	"cmp"
	"fmt"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// maxNameLength is the longest job name, in characters.
const maxNameLength = 128

// jobBuilder converts one job to its typed form. It skips malformed values, which the checker has
// already reported.
type jobBuilder struct {
	*jobReader
	*rawJob
	all *tree.Node // own and defaults merged
}

// defaultShell returns the default shell. It is empty on Windows, which selects the command
// interpreter.
func defaultShell() string {
	if runtime.GOOS == "windows" {
		return ""
	}
	return "/bin/sh"
}

// build sets and returns the typed form of a job.
func (jr *jobReader) build(r *rawJob) *jobspec.Job {
	b := &jobBuilder{jr, r, r.settings(jr.entries[:0])}
	b.job, b.InJob = new(b.defaultJob), b.own.Str("name")
	defer func() { b.InJob = "" }()
	b.job.DAG, b.job.RetainRounds = r.dag, r.retain
	b.job.Sensor = r.sensor
	if b.bundled() {
		b.job.Version = bundleOf(b.own.Src).Version
	}
	b.readKeys()
	if r.writtenCommand != nil {
		b.job.Implied.WrittenArgv = texts(r.writtenCommand.Items)
	}
	b.refuseSharedCheck()
	b.noteBackground()
	b.replacedLists()
	b.zone()
	b.schedule()
	b.workingDay()
	b.except()
	b.local()
	b.splay()
	b.nodes()
	b.notePoolKeys()
	b.excludeFromWorker()
	b.excludeAllButOne()
	b.container()
	b.shippedFiles()
	b.scriptText()
	b.shellOptions()
	b.warnOfIgnoredInterpreter()
	b.refuseUnshippedProgram()
	b.environment()
	b.job.LiteralPath = b.own.Src != nil && b.own.Src.Dialect == tree.Crontab
	b.namesWithoutEnvFile()
	b.parameters()
	b.warnOfSkippedVariables()
	b.poll()
	b.parts()
	b.impliedDefaults()
	b.noteUncapturedRules()
	b.uses()
	b.resources()
	b.account()
	b.job.SecretEnv = b.sourceEnv
	b.job.KeepStdout = b.cfg.History.KeepStdout && b.all.Get("captureStdout") == nil && !b.job.CaptureStdout
	b.mailCopiedEntry()
	b.checkMachine()
	if as := b.job.RunAs; as != nil && as.UID != nil && !b.host.IsSelf(*as.UID) {
		b.withholdSecrets()
	}
	b.warnServiceVariables()
	return b.job
}

// readKeys stores and checks each key that the job sets.
func (b *jobBuilder) readKeys() {
	b.overlay(b.all, jobKeys, "", b.job)
	for i := range b.all.Entries {
		if e := &b.all.Entries[i]; !e.Value.Bad {
			b.key(e.Key, e.Value)
		}
	}
}

// commandValue returns the value of command or script, or nil.
func (r *rawJob) commandValue() *tree.Node { return cmp.Or(r.own.Get("command"), r.own.Get("script")) }

// name checks the present or the former name of the job.
func (b *jobBuilder) name(key string, n *tree.Node) {
	switch {
	case n.Blank():
		b.Fail(n.Pos, key, "the name is empty", "")
	case utf8.RuneCountInString(n.Text) > maxNameLength:
		b.Fail(n.Pos, key, "the name has "+strconv.Itoa(utf8.RuneCountInString(n.Text))+" characters, at most "+strconv.Itoa(maxNameLength)+" are allowed", "")
	case strings.ContainsFunc(n.Text, election.Misleads):
		b.Fail(n.Pos, key, "the name "+diag.Quote(n.Text)+" contains control characters", "remove them")
	}
}

// maxDescriptionLength is in characters. Each list of jobs and each report carries the whole text.
const maxDescriptionLength = 2000

func (b *jobBuilder) description(n *tree.Node) {
	b.job.Description = strings.TrimSpace(n.Text)
	if length := utf8.RuneCountInString(b.job.Description); length > maxDescriptionLength {
		message := fmt.Sprintf("the description has %d characters, at most %d are allowed", length, maxDescriptionLength)
		b.Fail(n.Pos, "description", message, "link to a longer text")
	}
}

// key checks what the schema cannot express for one key, and reads those without a field of
// the same name.
func (b *jobBuilder) key(key string, n *tree.Node) {
	j := b.job
	switch key {
	case "name", "renamedFrom":
		b.name(key, n)
	case "description":
		b.description(n)
	case "labels":
		j.Labels = b.labels(n, key)
		j.Implied.WrittenLabels = writtenLabels(n, j.Labels)
	case "approval":
		if hasCommand := b.commandValue() != nil || b.own.Get("image") != nil; j.Approval == hasCommand || j.Approval && b.own.Get("after") == nil {
			b.Fail(n.Pos, key, "an approval job must set after and must not have a command; every other job needs a command", "set both approval: true and after, or set a command")
		}
	case "onReject":
		if !j.Approval {
			b.noEffect(b.own, "", "on a job without approval", "remove it", key)
		}
	case "command":
		j.Command.Line, j.Command.Argv = b.commandOf(n, key)
		b.noteLinesForCmd(n)
		if n.Kind == tree.List && len(n.Items) == 0 {
			b.Fail(n.Pos, key, "the command is an empty list", "list the program, then its arguments")
		} else if n.Kind == tree.List && n.Items[0].Blank() {
			b.Fail(n.Items[0].Pos, key, "the first entry of the command is empty", "list the program, then its arguments")
		}
	case "shell":
		b.noNUL(n, key)
		b.noteShellArguments(n, key)
	case "streamPrefix":
		b.streamPrefix(n)
	case "workingDirectory":
		b.noNUL(n, key)
		if n.Kind == tree.Scalar && n.Text != "" && !filepath.IsAbs(n.Text) { // blank clears an inherited value
			b.must(n, key, "an absolute path")
		}
	case "startingDeadline":
		j.OwnDeadline = n.Kind == tree.Scalar
	case "executionTimeout":
		if j.ExecutionTimeout == forever {
			j.ExecutionTimeout = 0
		}
	case "failsWhen":
		_, j.StatesStderrRule = parseBool(n.Str("producesStderr"))
	case "onFailure":
		b.overlay(n.Get("retry"), retryKeys, "onFailure.retry.", &j.Retry)
		b.partialRetry(n.Get("retry"))
		j.OnFailure = b.hooks(key, n)
	case "onPermanentFailure":
		j.OnPermanentFailure = b.hooks(key, n)
	case "onSuccess":
		j.OnSuccess = b.hooks(key, n)
	case "onMiss":
		j.OnMiss = b.hooks(key, n)
	case "onLate":
		if j.OnLate = b.hooks(key, n); j.SLA == (jobspec.SLA{}) && b.own.Get(key) != nil {
			b.Fail(n.Pos, key, tree.Spell(n, key)+" needs sla, which defines when the job is late", "add a limit, such as sla: {lateAfterSeconds: 600}")
		}
	case "onApproval":
		if hooks := b.hooks(key, n); j.Approval {
			j.OnApproval = hooks
		} else {
			b.noEffect(b.own, "", "on a job without approval", "move this key to the job that has approval: true", key)
		}
	case "alertAfter":
		j.OwnAlertAfter = b.own.Get(key) != nil
	case "sla":
		j.OwnChainLimit = b.own.Get(key).Get("maxChainRuntimeSeconds") != nil
		if strings.EqualFold(strings.TrimSpace(b.all.Str("schedule")), "@reboot") {
			b.noEffect(n, "sla.", "on a job that runs @reboot: it is never due", "remove it", "lateAfterSeconds")
		} else if strings.TrimSpace(b.all.Str("schedule")) == "manual" {
			b.noEffect(b.own.Get(key), "sla.", "on a job that runs only on request: it is never due", "remove it", "lateAfterSeconds")
		}
	case "healthchecks":
		j.Healthchecks = receiver[report.Healthchecks](b.decoder, b.all, jobKeys, key, nil)
	case "statsd":
		j.Statsd = shared(b.decoder, n, func() *report.Statsd { return decoded[report.Statsd](b.decoder, n, jobKeys.key(key), "statsd.") })
		if h := n.Get("host"); h != nil && j.Statsd.Host == "" {
			b.Fail(h.Pos, "statsd.host", "host is blank", "")
		}
	}
}

var retryKeys = jobKeys.key("onFailure").key("retry")

// partialRetry notes where a default undoes what the keys of a retry section ask for.
func (b *jobBuilder) partialRetry(n *tree.Node) {
	switch r := &b.job.Retry; {
	case !n.Is(tree.Mapping):
	case len(n.Entries) == 1 && n.Get("initialDelay").IsShort() && b.own.Get("onFailure").Get("retry") == nil:
		// retryDelay in defaults is meant for those jobs that have retries.
	case n.Get("maximumRetries") == nil:
		b.ambiguous(n, "onFailure.retry", "the job is not retried, because it does not set the number of retries",
			"to retry, add a number such as "+assignment(n, "retries", "3")+" to the job; to keep the job without retries, add "+assignment(n, "retries", "0"))
	case r.Interrupted && r.Maximum == 0:
		b.Note(n.Get("maximumRetries").Pos, "onFailure.retry.interrupted", "an interrupted run is not retried, because "+tree.Spell(n.Get("maximumRetries"), "maximumRetries")+" is 0", "set it to the number of retries")
	}
}

// commandOf reads a command: a line for the shell, or a list of arguments.
func (d *decoder) commandOf(n *tree.Node, key string) (line string, argv []string) {
	for _, item := range n.OneOrMany() {
		d.noNUL(item, key)
		if name := diag.FirstInvisible(item.Text); name != "" {
			d.Note(item.Pos, key, "the command contains "+name+", which does not separate words", diag.InvisibleHint)
		}
	}
	if n.Kind == tree.Scalar {
		return n.Text, nil
	}
	return "", texts(n.Items)
}

// noNUL rejects NUL, which cannot be passed to a process.
func (d *decoder) noNUL(n *tree.Node, key string) {
	if n.Kind == tree.Scalar && strings.Contains(n.Text, "\x00") {
		d.Fail(n.Pos, key, tree.Spell(n, lastKey(key))+" contains a NUL character, which cannot be passed to a process", "")
	}
}

// replacedLists notes shell reports whose list of arguments replaces an inherited
// one: yacron2 1.2 appended it.
func (b *jobBuilder) replacedLists() {
	for _, hook := range []string{"onFailure", "onPermanentFailure", "onSuccess"} {
		path := func(n *tree.Node) *tree.Node { return n.Get(hook).Get("report").Get("shell").Get("command") }
		own, inherited := path(b.own), path(b.defaults)
		if own.Is(tree.List) && inherited.Is(tree.List) && !b.own.Get(hook).Get("report").IsShort() {
			b.Note(own.Pos, hook+".report.shell.command", "this list replaces the one in defaults; yacron2 1.2 appended it to the default list", "")
		}
	}
}

// streamPrefix checks the placeholders: {job_name}, {stream_name}, and doubled braces
// for literal ones.
func (b *jobBuilder) streamPrefix(n *tree.Node) {
	const hint = "the placeholders are {job_name} and {stream_name}; write {{ and }} for braces"
	text := n.Text
	for i := 0; i < len(text); i++ {
		switch {
		case strings.HasPrefix(text[i:], "{{"), strings.HasPrefix(text[i:], "}}"):
			i++
		case text[i] == '}':
			b.Fail(n.At(i), "streamPrefix", "unmatched } in "+tree.Spell(n, "streamPrefix"), hint)
			return
		case text[i] == '{':
			end := strings.IndexByte(text[i:], '}')
			if end < 0 {
				b.Fail(n.At(i), "streamPrefix", "unclosed { in "+tree.Spell(n, "streamPrefix"), hint)
				return
			}
			if name := text[i+1 : i+end]; name != "job_name" && name != "stream_name" {
				b.Fail(n.At(i), "streamPrefix", "unknown placeholder "+diag.Quote(text[i:i+end+1])+" in "+tree.Spell(n, "streamPrefix"), hint)
				return
			}
			i += end
		}
	}
}
