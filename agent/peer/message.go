package peer

import (
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// request is a message to another node. It asks for one thing.
type request struct {
	Jobs     config.JobSums   `json:"jobs,omitzero"`      // in which jobs does the node differ?
	Search   string           `json:"search,omitempty"`   // which lines of output have this text?
	Among    JobPatterns      `json:"among,omitempty"`    // the jobs for Search
	Lines    *LineQuery       `json:"lines,omitempty"`    // as Search, for all lines of a period
	Tail     *Tail            `json:"tail,omitempty"`     // what has a run printed since?
	Output   *OutputQuery     `json:"output,omitempty"`   // as Tail, for the whole output
	Run      *RunRequest      `json:"order,omitempty"`    // start or cancel a job
	Starts   bool             `json:"starts,omitempty"`   // would the node refuse a Run?
	Pause    *nodePause       `json:"pause,omitempty"`    // pause or resume a job on that node alone
	Activity *history.Pause   `json:"activity,omitempty"` // are the jobs of this pause idle?
	Round    *RoundQuery      `json:"round,omitempty"`    // what is the state of a round on that node?
	Orders   *OrderQuery      `json:"orders,omitempty"`   // show or stop the repairs and backfills of that node
	Loaded   bool             `json:"loaded,omitempty"`   // has its last reload failed?
	Apply    *apply.Request   `json:"apply,omitempty"`    // a step of yacron2 apply
	Archive  *archive.Request `json:"archive,omitempty"`  // which older records does the node have?
	Sample   *sampleRequest   `json:"sample,omitempty"`   // send a test report
	Drained  time.Time        `json:"drained,omitzero"`   // the sender has completed the drain that began then
}

// reply is the response to a request.
type reply struct {
	Differences *config.JobDifferences `json:"differences,omitempty"`
	Found       []Found                `json:"found,omitempty"`
	Unsearched  *unsearched            `json:"unsearched,omitempty"`
	Tail        TailLines              `json:"tail,omitzero"`
	Output      *OutputPage            `json:"output,omitempty"`
	Start       *api.Start             `json:"start,omitempty"` // the result of request.Run
	NoStarts    bool                   `json:"no_starts,omitempty"`
	Pause       *pauseResult           `json:"pause,omitempty"`
	Activity    *activityResult        `json:"activity,omitempty"`
	Round       *api.Chain             `json:"round,omitempty"`
	Orders      []api.Order            `json:"orders,omitempty"`
	LoadFailed  bool                   `json:"load_failed,omitempty"`
	Apply       *apply.Reply           `json:"apply,omitempty"`
	Archive     archive.Reply          `json:"archive,omitzero"`
	Sample      *sampleResult          `json:"sample,omitempty"`
}
