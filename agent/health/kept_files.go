package health

import (
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
)

// KeptFiles returns the problems about the copies of the jobs' files in which runs have saved files. A frequent job leaves
// such a copy behind in each run, so all copies of the same jobs are one problem.
func KeptFiles(node string, kept []jobfiles.Kept) (troubles []Problem) {
	jobsOf := func(k jobfiles.Kept) string { return FirstNames(k.Jobs) }
	for _, copies := range lists.Group(kept, jobsOf) {
		jobs := jobsOf(copies[0])
		p := Trouble(CodeKeptFiles, node, keptFilesText(jobs, copies), boundedPart(jobs))
		p.Jobs = copies[0].Jobs
		p.Repair = "Make the job save its files in a directory of its own. Then, on " + node + ", move the files that you need, and run: " +
			removalOf(copies)
		troubles = append(troubles, p)
	}
	return troubles
}

func keptFilesText(jobs string, copies []jobfiles.Kept) string {
	if jobs == "" {
		jobs = "a job"
	}
	newest := copies[len(copies)-1]
	text := "A run of " + jobs + " has saved files beside its script, where later runs do not find them: " + list(newest.Files) + "."
	if len(copies) > 1 {
		areas := lists.Distinct(lists.Map(copies, func(k jobfiles.Kept) string { return k.Area }))
		text += fmt.Sprintf(" The agent keeps %d such directories in %s.", len(copies), FirstNames(areas))
	}
	return text
}

// removalOf returns the command that removes the first few copies.
func removalOf(copies []jobfiles.Kept) string {
	const listedDirs = 10
	dirs := lists.Map(copies[:min(len(copies), listedDirs)], func(k jobfiles.Kept) string { return k.Dir })
	return shell.Join(slices.Concat([]string{"rm", "-r"}, dirs)...)
}
