package history

import "slices"

// startedRuns indexes the runs in progress.
type startedRuns struct {
	byID  map[string]*record[Run]
	byJob map[string][]*record[Run] // the same: a job that is due asks for its own
}

func newStartedRuns() startedRuns {
	return startedRuns{byID: make(map[string]*record[Run]), byJob: make(map[string][]*record[Run])}
}

func (s *startedRuns) add(k *record[Run]) {
	s.end(k.value.ID)
	s.byID[k.value.ID] = k
	s.byJob[k.value.Job] = append(s.byJob[k.value.Job], k)
}

// end removes a run and returns it; nil if it is not there.
func (s *startedRuns) end(id string) *record[Run] {
	k := s.byID[id]
	if k == nil {
		return nil
	}
	delete(s.byID, id)
	job := k.value.Job
	if s.byJob[job] = slices.DeleteFunc(s.byJob[job], func(other *record[Run]) bool { return other == k }); len(s.byJob[job]) == 0 {
		delete(s.byJob, job)
	}
	return k
}
