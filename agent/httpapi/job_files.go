package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// file serves one file of a job with its content, which may contain secrets.
func (h *jobRoutes) file(w response, r *http.Request, job scheduler.JobStatus) error {
	f := job.Job.Files.File(r.URL.Query().Get("path"))
	if f == nil {
		return errNotFound
	}
	answer := apiFile(job.Job, f)
	answer.Content = f.Content
	return w.json(answer)
}

// apiFiles lists the files of a job without their contents.
func apiFiles(j *jobspec.Job) []api.JobFile {
	return each(j.Files.All(), func(f *jobfiles.File) api.JobFile { return apiFile(j, f) })
}

func apiFile(j *jobspec.Job, f *jobfiles.File) api.JobFile {
	return api.JobFile{Name: f.Name, Size: len(f.Content), SHA256: f.Sum, Script: j.Script != nil && j.Script.Name == f.Name}
}
