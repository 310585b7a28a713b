package config

import (
	"bytes"
	"context"
	"errors"
	"io"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// yamlPartSize is the number of bytes from which a part ends before the next job.
const yamlPartSize = 64 << 10

// yamlJobList matches the top-level key jobs and the beginning of its first entry.
var yamlJobList = lazyregexp.New(`(?m)^jobs:(?: +#.*| *)\r?\n(?: *(?:#.*)?\r?\n)*( *- )`)

// splitYAML returns the offsets at which the parts of a list of jobs begin, and the length of the text. The last
// part includes what follows the list. The result is nil for a short text, or if the list begins late.
func splitYAML(text []byte, partSize int) (cuts []int) {
	if len(text) < 2*partSize {
		return nil
	}
	has := func(s string) bool { return bytes.Contains(text, []byte(s)) }
	m := yamlJobList().FindSubmatchIndex(text[:min(len(text), partSize)])
	if m == nil || bytes.Count(text, []byte("\r")) != bytes.Count(text, []byte("\r\n")) || has("\u0085") || has("\u2028") || has("\u2029") {
		return nil // YAML also counts these characters as line breaks
	}
	at, dash := m[2], text[m[2]:m[3]]
	for line := range bytes.Lines(text[at:]) {
		if isJob := bytes.HasPrefix(line, dash); isJob && (cuts == nil || at-cuts[len(cuts)-1] >= partSize) {
			cuts = append(cuts, at)
		} else if !isJob && line[0] != ' ' && line[0] != '#' && line[0] != '\r' && line[0] != '\n' {
			break
		}
		at += len(line)
	}
	return append(cuts, len(text))
}

// parseYAMLParts parses a long list of jobs in parts, on all processors. Each part is read after the head of the
// file, which may define anchors. The result is nil if the file has to be parsed as a whole: if it is short, if a
// job defines an anchor, or if a part has any problem. A cut within quotes or brackets causes a problem too.
func parseYAMLParts(src *source, partSize int) *node {
	cuts := splitYAML(src.text, partSize)
	if len(cuts) < 3 {
		return nil
	}
	head, newline := src.text[:cuts[0]], []byte("\n")
	headLines, skipped := bytes.Count(head, newline), 0
	roots := make([]*node, len(cuts)-1)
	group, failed := errgroup.WithContext(context.Background())
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := 0; i < len(roots) && failed.Err() == nil; i++ {
		part, c := src.text[cuts[i]:cuts[i+1]], newYAMLConverter(src)
		c.headLines, c.skipped, c.expanded = headLines, skipped, maxValues-maxValues/len(roots) // the parts share the limit
		skipped += bytes.Count(part, newline)
		group.Go(func() error {
			root, err := c.document(io.MultiReader(bytes.NewReader(head), bytes.NewReader(part)))
			if jobs := root.get("jobs"); err != nil || len(c.problems) > 0 || c.anchorBelow || !jobs.is(list) || int(jobs.line) != headLines+c.skipped+1 {
				return errors.ErrUnsupported
			}
			roots[i] = root
			return nil
		})
	}
	if group.Wait() != nil {
		return nil
	}
	root, jobs := roots[len(roots)-1], roots[0].get("jobs")
	for _, part := range roots[1:] {
		jobs.items = append(jobs.items, part.get("jobs").items...)
	}
	root.find("jobs").value = jobs
	return root
}
