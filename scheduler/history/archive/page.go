package archive

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// maxFolded bounds the work for one page. Further polls begin the next page.
const maxFolded = 20_000

// page collects the result of Archive.Page.
type page struct {
	limit      int
	foldsPolls bool

	records []history.Record
	next    string

	last    history.Record // the last record that was added or folded
	folded  int
	polling map[jobOnNode]time.Time // the firing of the previous record, if that was a poll
}

type jobOnNode struct{ job, node string }

// add takes the next older record, and reports whether the page accepts more.
func (p *page) add(r history.Record) bool {
	isFolded := p.foldsPolls && p.continuesPolls(r)
	switch {
	case isFolded && p.folded < maxFolded:
		p.folded++
	case isFolded || len(p.records) == p.limit:
		p.next = CursorAfter(p.last)
		return false
	default:
		p.records = append(p.records, r)
	}
	p.last = r
	return true
}

// continuesPolls reports whether r and the previous record of its job and node are polls for the same firing.
func (p *page) continuesPolls(r history.Record) bool {
	key := jobOnNode{r.Job(), r.Node()}
	if r.Run == nil || !r.Run.IsPoll() {
		delete(p.polling, key)
		return false
	}
	if p.polling == nil {
		p.polling = make(map[jobOnNode]time.Time)
	}
	firing, followsPoll := p.polling[key]
	p.polling[key] = r.Run.Firing
	return followsPoll && firing.Equal(r.Run.Firing)
}
