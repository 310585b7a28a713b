package deploy

import (
	"bytes"
	"context"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/sensitive"
)

// addFileDifferences adds the changed lines of the jobs' files to a plan. If several jobs have a file, only the first
// job gets the lines.
func addFileDifferences(ctx context.Context, c *base.Command, p *Plan, jobs []config.Definition) {
	next := make(map[string]config.Definition, len(jobs))
	for _, d := range jobs {
		next[d.Job.Name] = d
	}
	compared := make(map[string]bool)
	for _, job := range p.Jobs {
		for i := range job.Keys {
			k := &job.Keys[i]
			name, isFile := strings.CutPrefix(k.Key, config.FileKeyPrefix)
			if !isFile || k.Before == nil || k.After == nil || compared[name] {
				continue
			}
			compared[name] = true
			after := next[job.Name].Job.Files.File(name).Content
			if !canShow(name, after) {
				continue
			}
			before, err := c.Client.JobFileContent(ctx, job.Name, name)
			switch {
			case api.StatusOf(err) == http.StatusForbidden:
				c.Warnf("cannot show the changed lines of files: reading them needs a token with the admin scope")
				return
			case err != nil:
				c.Warnf("cannot show the changed lines of %s: %v", render.Plain(name), err)
				return
			case canShow(name, before):
				k.Lines = fileDifference(before, after)
			}
		}
	}
}

// canShow reports whether a plan may print the lines of a file. A plan is often stored in the log of a CI job.
func canShow(name string, content []byte) bool {
	isText := utf8.Valid(content) && bytes.IndexByte(content, 0) < 0
	return isText && !sensitive.File(name, content)
}

// fileDifference returns the lineDifference of two files, or nil if the changed part is too long to compare.
func fileDifference(beforeText, afterText []byte) []string {
	before := splitLines(sensitive.WithoutLogin(string(beforeText)))
	after := splitLines(sensitive.WithoutLogin(string(afterText)))
	shorter := min(len(before), len(after))
	head, tail := 0, 0 // the numbers of equal lines at both ends
	for head < shorter && before[head] == after[head] {
		head++
	}
	for head+tail < shorter && before[len(before)-1-tail] == after[len(after)-1-tail] {
		tail++
	}
	head, tail = max(head-contextLines, 0), max(tail-contextLines, 0)
	before, after = before[head:len(before)-tail], after[head:len(after)-tail]
	if max(len(before), len(after)) > maxComparedFileLines {
		return nil
	}
	return lineDifference(before, after, head)
}
