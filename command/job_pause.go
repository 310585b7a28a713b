package command

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// maxPause is the limit of the API.
const maxPause = 30 * 24 * time.Hour

// jobSelector says which jobs a command is about if the arguments name none.
type jobSelector struct{ match string }

func (j *jobSelector) selectorFlags(fs *flag.FlagSet) {
	fs.BoolFunc("all", "All jobs, on all nodes of the cluster.", func(value string) error {
		all, err := strconv.ParseBool(value)
		if err != nil {
			return errors.New("must be true or false")
		}
		if all {
			j.match = "*"
		}
		return nil
	})
	fs.StringVar(&j.match, "match", "", "All jobs whose names match the `PATTERN`, on all nodes; * stands for any text.")
}

// target describes the selected jobs. Either the options or the arguments must select them.
func (j *jobSelector) target(args []string) (string, error) {
	switch {
	case j.match == "" && (len(args) == 0 || args[0] == ""):
		return "", usagef("specify a job, -all or -match")
	case j.match == "":
		return plain(args[0]), nil
	case len(args) > 0:
		return "", usagef("a job name cannot be combined with -all or -match")
	case j.match == "*":
		return "all jobs", nil
	}
	return "the jobs that match " + plain(j.match), nil
}

// jobPauseCommand keeps a job from firing for a time.
type jobPauseCommand struct {
	Meta
	jobSelector
	length time.Duration // 0: not given
	until  time.Time     // zero: not given
	note   string
	by     string
}

func (c *jobPauseCommand) flags(fs *flag.FlagSet) {
	fs.Func("for", "`DURATION` of the pause, such as 90s, 45m, 8h or 7d, an hour by default, 30d at most.", c.setLength)
	fs.Func("until", "End the pause at this `TIME`, such as 2026-03-29T01:30:00Z, instead of -for.", setInstant(&c.until))
	fs.StringVar(&c.note, "note", "", "`TEXT` that explains the pause, shown by job show and why.")
	fs.StringVar(&c.by, "by", "", "`NAME` to record as the author of the pause, $USER by default.")
	c.selectorFlags(fs)
	c.everywhereFlag(fs)
	c.formatFlag(fs)
}

// setLength parses a duration, which may be given in days.
func (c *jobPauseCommand) setLength(value string) error {
	length, err := time.ParseDuration(value)
	if text, ok := strings.CutSuffix(value, "d"); ok {
		var days float64
		days, err = strconv.ParseFloat(text, 64)
		length = time.Duration(days * float64(24*time.Hour))
	}
	if err != nil || length < time.Second || length > maxPause {
		return errors.New("must be 1s to 30d")
	}
	c.length = length
	return nil
}

// duration returns the length of the pause, one hour by default.
func (c *jobPauseCommand) duration() (time.Duration, error) {
	switch {
	case c.length != 0 && !c.until.IsZero():
		return 0, usagef("-for and -until are mutually exclusive")
	case c.until.IsZero():
		return cmp.Or(c.length, time.Hour), nil
	}
	length := c.until.Sub(c.Now())
	if length < time.Second || length > maxPause {
		return 0, usagef("-until=%s: must be within the next 30 days", c.until.Format(time.RFC3339))
	}
	return length, nil
}

func (c *jobPauseCommand) about() (synopsis, usage, text string) {
	return "Pause one or more jobs", "[options] [JOB]", `
Skips a job's firings until the pause expires or you resume the job. Skipped
firings do not run later. Current runs continue, and yacron2 job run still
works. With a data directory, a pause survives restarts.

By default, a pause applies to the connected node, and other nodes do not take
over. With -cluster, -all or -match, it applies to all nodes. -all and -match
also cover jobs added later; to exempt one, use job resume -cluster JOB.

Exit codes: 0 paused, 1 the request failed, 2 invalid usage.`
}

func (c *jobPauseCommand) run(ctx context.Context) error {
	target, err := c.target(c.args)
	if err != nil {
		return err
	}
	length, err := c.duration()
	if err != nil {
		return err
	}
	request := api.PauseRequest{Seconds: new(length.Seconds()), Note: c.note, By: cmp.Or(c.by, c.Getenv("USER"))}
	var result api.ClusterPause
	switch {
	case c.match != "":
		result, err = c.client.PauseMatching(ctx, c.match, request)
	case c.everywhere():
		result, err = c.client.PauseAll(ctx, c.args[0], request)
	default:
		return c.pauseNode(ctx, request)
	}
	switch {
	case err != nil:
		return err
	case c.format == formatJSON:
		return c.json(result)
	}
	c.printf("Paused %s on all nodes until %s.\n", target, instantText(result.Pause.Until))
	c.unreached(result.Unreached)
	return nil
}

// pauseNode pauses the job on the connected node only.
func (c *jobPauseCommand) pauseNode(ctx context.Context, request api.PauseRequest) error {
	pause, err := c.client.Pause(ctx, c.args[0], request)
	if err != nil {
		return err
	}
	if c.format == formatJSON {
		return c.json(pause)
	}
	c.printf("Paused %s at %s until %s.\n", plain(c.args[0]), c.client.Address(), instantText(pause.Until))
	if pause.Warning != "" {
		c.warnf("%s", pause.Warning)
	}
	return nil
}

// jobResumeCommand ends a pause.
type jobResumeCommand struct {
	Meta
	jobSelector
}

func (c *jobResumeCommand) flags(fs *flag.FlagSet) {
	c.selectorFlags(fs)
	c.everywhereFlag(fs)
}

func (c *jobResumeCommand) about() (synopsis, usage, text string) {
	return "Resume one or more jobs", "[options] [JOB]", `
Ends a job's pause on the connected node, or all its pauses on all nodes with
-cluster. The job runs again at its next scheduled time.

-all and -match end a pause that was created with the same option. Jobs that
were also paused individually stay paused.

Exit codes: 0 resumed, 1 the request failed or, without -cluster, the job was
not paused, 2 invalid usage.`
}

func (c *jobResumeCommand) run(ctx context.Context) error {
	target, err := c.target(c.args)
	var result api.ClusterPause
	switch {
	case err != nil:
	case c.match != "":
		result, err = c.client.ResumeMatching(ctx, c.match)
	case c.everywhere():
		result, err = c.client.ResumeAll(ctx, c.args[0])
	default:
		return c.confirm("Resumed", c.client.Resume(ctx, c.args[0]))
	}
	if err != nil {
		return err
	}
	c.printf("Resumed %s on all nodes.\n", target)
	c.unreached(result.Unreached)
	return nil
}

// pauseText says until when a job is paused, by whom, and why.
func pauseText(p *api.Pause) string {
	text := "until " + instantText(p.Until)
	if p.Until.IsZero() {
		text = "until it is resumed"
	}
	if p.Everywhere {
		text = "on all nodes " + text
	}
	if p.Match != "" {
		text = "with all jobs matching " + p.Match + ", " + text
	}
	text += prefixed(" by ", p.By)
	return text + prefixed(": ", p.Note)
}
