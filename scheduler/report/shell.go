package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/scheduler/run"
)

// shellText is how many characters of each stream a shell reporter gets.
const shellText = 16384

func (s *Shell) prepare(o *outgoing) (sender, error) {
	cfg := &o.reporter.cfg
	spec := run.Spec{Argv: s.argv(), Env: shellEnviron(cfg.Environ, o.report), Stdout: cfg.Stdout, Stderr: cfg.Stderr}
	return func(ctx context.Context) (string, error) {
		if _, err := o.runCommand(ctx, spec); err != nil {
			return "", err
		}
		return commandAnswer, nil
	}, nil
}

func (s *Shell) argv() []string {
	if s.Argv != nil {
		return s.Argv
	}
	return run.ShellArgv(s.Shell, s.Line)
}

// exitError describes a command that has ended by itself with a code other than 0.
type exitError struct {
	code   int
	stderr string // "" unless it was captured
}

// maxExitReason is how many characters of standard error an exitError shows.
const maxExitReason = 500

func (e *exitError) Error() string {
	text := "exit code " + strconv.Itoa(e.code)
	if reason := exitReason(e.stderr); reason != "" {
		text += ": " + reason
	}
	return text
}

// exitReason returns the beginning of a command's standard error, as one line.
func exitReason(stderr string) string { return first(oneLine(SingleLine(stderr)), maxExitReason) }

// commandAnswer is the answer of a receiver whose command has succeeded.
const commandAnswer = "exit code 0"

// runCommand runs a command with a time limit. If the command succeeds, it returns the captured standard error.
func (o *outgoing) runCommand(ctx context.Context, spec run.Spec) (stderr string, err error) {
	spec.JobName = o.report.Job
	spec.ExecutionTimeout = o.reporter.limits.shell
	spec.KillTimeout = 5 * time.Second
	p := run.Start(spec)
	defer context.AfterFunc(ctx, p.Cancel)()
	result := p.Result()
	switch {
	case result.StartError != "":
		return "", fmt.Errorf("not started: %s", result.StartError)
	case result.TimedOut:
		o.timedOut = true
		return "", fmt.Errorf("timed out after %s", spec.ExecutionTimeout)
	case result.Cancelled:
		return "", fmt.Errorf("cancelled: %w", context.Cause(ctx))
	case result.ExitCode != 0:
		return "", &exitError{result.ExitCode, result.Stderr.Text}
	}
	return result.Stderr.Text, nil
}

// shellEnviron adds the report's YACRON2_ variables to base.
func shellEnviron(base []string, report *Report) []string {
	stdout := report.stdoutForUser().plain()
	stderr := report.Stderr.plain()
	code := ""
	if report.ExitCode != nil {
		code = strconv.Itoa(*report.ExitCode)
	}
	alarm := cmp.Or(report.Alarm, new(Alarm))
	trouble, check := "", alarm.Check
	switch report.Hook {
	case OnTrouble:
		trouble, check = check, ""
	case OnApproval, OnProblem:
		check = ""
	}
	own := [][2]string{
		{"YACRON2_FAIL_REASON", report.FailReason},
		{"YACRON2_CAUSE", report.cause()},
		{"YACRON2_FAILED", flag(!report.Success && report.Hook != OnApproval)},
		{"YACRON2_JOB_NAME", report.Job},
		{"YACRON2_JOB_DESCRIPTION", report.Description},
		{"YACRON2_JOB_COMMAND", report.Command()},
		{"YACRON2_JOB_SCHEDULE", report.Schedule},
		{"YACRON2_RETCODE", code},
		{"YACRON2_STDOUT", first(stdout, shellText)},
		{"YACRON2_STDERR", first(stderr, shellText)},
		{"YACRON2_STDOUT_TRUNCATED", flag(utf8.RuneCountInString(stdout) > shellText)},
		{"YACRON2_STDERR_TRUNCATED", flag(utf8.RuneCountInString(stderr) > shellText)},
		{"YACRON2_HOOK", string(report.Hook)},
		{"YACRON2_RUN_ID", report.RunID},
		{"YACRON2_NODE", report.Node},
		{"YACRON2_ATTEMPT", strconv.Itoa(report.Attempt)},
		{"YACRON2_FIRING", rfc3339(report.Firing)},
		{"YACRON2_REPORT_ID", report.ID()},
		{"YACRON2_URL", report.URL},
		{"YACRON2_TROUBLE", trouble},
		{"YACRON2_SLA_CHECK", check},
		{"YACRON2_RECOVERED", flag(report.recovered())},
		{"YACRON2_SLA_THRESHOLD_SECONDS", wholeSeconds(alarm.Limit)},
		{"YACRON2_SLA_OBSERVED_SECONDS", wholeSeconds(alarm.Observed)},
		{"YACRON2_LAST_SUCCESS_AT", rfc3339(alarm.LastSuccess)},
	}
	for _, key := range slices.Sorted(maps.Keys(report.Labels)) {
		own = append(own, [2]string{"YACRON2_LABEL_" + strings.ToUpper(key), report.Labels[key]})
	}
	if report.Problem != nil {
		own = append(own,
			[2]string{"YACRON2_PROBLEM_TITLE", report.Problem.Title},
			[2]string{"YACRON2_PROBLEM_TEXT", first(report.problemText(shellText), shellText)},
			[2]string{"YACRON2_REMINDER", flag(report.Problem.Reminder)})
	}
	env := slices.DeleteFunc(slices.Clone(base), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.ContainsFunc(own, func(o [2]string) bool { return o[0] == name })
	})
	for _, o := range own {
		// Output may contain NUL, which environment variables cannot.
		env = append(env, o[0]+"="+strings.ReplaceAll(o[1], "\x00", "\uFFFD"))
	}
	return env
}

func flag(b bool) string {
	if b {
		return "1"
	}
	return "0"
}

// wholeSeconds returns "" for zero.
func wholeSeconds(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return strconv.Itoa(int(d.Seconds()))
}

func rfc3339(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}
