package status

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// lackedJobsAdvice returns advice that lists the jobs that are missing on some nodes. It returns "" if no job is
// missing, or if the nodes also have different definitions of the same job.
func lackedJobsAdvice(differences []api.Differences) string {
	const only, not = " (only on ", " (not on "
	nodes := make(map[string][]string) // by the text before them
	var order []string
	add := func(text, node string) {
		if nodes[text] == nil {
			order = append(order, text)
		}
		nodes[text] = append(nodes[text], node)
	}
	for _, d := range differences {
		if len(d.Changed) > 0 {
			return ""
		}
		for _, job := range d.Extra {
			add(job+only, d.Node)
		}
		for _, job := range d.Missing {
			add(job+not, d.Node)
		}
	}
	jobs := lists.Map(order, func(text string) string { return text + strings.Join(nodes[text], ", ") + ")" })
	return render.If(len(jobs) > 0, "The nodes differ only because these jobs are missing on some of them: "+render.Names(jobs, render.ListedHosts)+
		". Copy these jobs to the other nodes, or give them clusterPolicy: Local if they belong to one host. Then reload.")
}

// envFileAdvice names the jobs and their files if the nodes differ only in the variables of jobs that have an env_file.
// Otherwise it returns "".
func envFileAdvice(differences []api.Differences) string {
	var jobs []string
	for _, d := range differences {
		if len(d.Missing)+len(d.Extra) > 0 {
			return ""
		}
		for _, changed := range d.Changed {
			if changed.EnvFile == "" || len(changed.Keys) > 1 {
				return ""
			}
			jobs = append(jobs, changed.Job+" (env_file "+changed.EnvFile+")")
		}
	}
	slices.Sort(jobs)
	jobs = slices.Compact(jobs)
	return render.If(len(jobs) > 0, "The nodes differ only in the names of the variables of these jobs: "+render.Names(jobs, render.ListedHosts)+
		". Set the same variables on all nodes, in that file and in the job's environment. The values may differ.")
}
