package config

import (
	"io/fs"
	"path"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/readfile"
)

// jobSection matches the line that begins jobs in YAML or HCL. A repository has other files of these kinds too.
var jobSection = lazyregexp.New(`(?m)^[\s{]*"?(?:jobs|dags)"?\s*:|^\s*(?:job|dag)\s+\S+\s*\{`)

// noteLeftOut names the files with jobs that the directory has and the Bundle lacks. It skips hidden paths, such as
// .github, whose workflows have jobs of another kind.
func (b *Bundle) noteLeftOut(out *collector) {
	packed := make(map[string]bool, len(b.Files)) // by content, because a link gives a file another name
	for _, text := range b.Files {
		packed[string(text)] = true
	}
	visit := func(name string, entry fs.DirEntry, err error) error {
		hidden := name != "." && strings.HasPrefix(path.Base(name), ".")
		if err != nil || hidden && entry.IsDir() {
			return fs.SkipDir
		}
		if hidden || !isConfigName(entry.Name()) || b.Files[name] != nil {
			return nil
		}
		text, _ := readfile.Regular(b.shown(name), MaxFileSize) // an unreadable file shows no jobs
		hasJobs := isCrontabName(entry.Name()) && len(text) > 0 || jobSection().Match(readfile.UTF8(text))
		if hasJobs && !packed[string(text)] {
			out.Add(tree.InFile(b.shown(name)), Diagnostic{Severity: Note, Key: "include", Ignored: true,
				Message: "the jobs of this file are not applied, because no file includes it",
				Hint:    "add include: [" + diag.Quote(name) + "] to a file at the top of the directory, or a pattern such as teams/*/*.yaml"})
		}
		return nil
	}
	for _, dir := range b.dirs {
		_ = fs.WalkDir(dir.FS(), ".", visit)
	}
}
