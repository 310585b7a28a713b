package history

import (
	"cmp"
	"encoding/json"
	"strconv"
	"time"
)

// AppendJSON appends the bytes that json.Marshal returns for a value. A run is encoded up to six times on its way to the
// files, so runs and the types around them take a path without reflection and allocations.
func AppendJSON(data []byte, value any) ([]byte, error) {
	e := encoder{data: data}
	switch v := value.(type) {
	case *Run:
		e.run(v)
	case *Starting:
		e.run(&v.Run)
		e.optional(`,"value_name":`, v.Name)
		if len(v.Value) > 0 {
			e.any(`,"value":`, v.Value)
		}
	default:
		e.any("", value)
		return e.data, e.err
	}
	return append(e.data, '}'), e.err
}

// encoder appends fields, each after a prefix with its name. It keeps the first error.
type encoder struct {
	data []byte
	err  error
}

// run appends a run without the closing brace.
func (e *encoder) run(r *Run) {
	e.text(`{"id":`, r.ID)
	e.text(`,"job":`, r.Job)
	e.time(`,"firing":"`, r.Firing)
	e.text(`,"trigger":`, r.Trigger)
	e.number(`,"attempt":`, int64(r.Attempt), true)
	e.optional(`,"by":`, r.By)
	e.optional(`,"node":`, r.Node)
	e.optional(`,"outcome":`, string(r.Outcome))
	if r.ExitCode != nil {
		e.number(`,"exit_code":`, int64(*r.ExitCode), true)
	}
	e.time(`,"started":"`, r.StartedAt)
	e.time(`,"finished":"`, r.FinishedAt)
	e.optional(`,"fail_reason":`, r.FailReason)
	e.time(`,"retry_at":"`, r.RetryAt)
	if len(r.Notes) > 0 {
		e.any(`,"notes":`, r.Notes)
	}
	e.number(`,"version":`, r.Version, false)
	e.number(`,"user_cpu":`, int64(r.UserCPU), false)
	e.number(`,"system_cpu":`, int64(r.SystemCPU), false)
	e.number(`,"max_rss":`, r.MaxRSS, false)
	if r.Lines != nil {
		e.data = strconv.AppendUint(append(e.data, `,"lines":`...), *r.Lines, 10)
	}
	e.flag(`,"owed":true`, r.Owed)
	e.time(`,"alone_since":"`, r.AloneSince)
	e.flag(`,"inferred":true`, r.Inferred)
	e.number(`,"order":`, r.Order, false)
	e.time(`,"repeat":"`, r.Repeat)
	e.flag(`,"backfill":true`, r.Backfill)
	if r.Process != nil {
		e.any(`,"process":`, r.Process)
	}
	if r.Token != 0 {
		e.data = strconv.AppendUint(append(e.data, `,"token":`...), r.Token, 10)
	}
	if r.Holder != 0 {
		e.data = strconv.AppendUint(append(e.data, `,"holder":`...), r.Holder, 10)
	}
	e.flag(`,"local":true`, r.Local)
	if len(r.Uses) > 0 {
		e.any(`,"uses":`, r.Uses)
	}
	e.flag(`,"unreported":true`, r.Unreported)
}

func (e *encoder) any(prefix string, value any) {
	data, err := json.Marshal(value)
	e.data, e.err = append(append(e.data, prefix...), data...), cmp.Or(e.err, err)
}

func (e *encoder) text(prefix, text string) {
	if textSize(text) != len(text) { // it needs escapes
		e.any(prefix, text)
		return
	}
	e.data = append(append(append(append(e.data, prefix...), '"'), text...), '"')
}

func (e *encoder) optional(prefix, text string) {
	if text != "" {
		e.text(prefix, text)
	}
}

func (e *encoder) number(prefix string, n int64, always bool) {
	if n != 0 || always {
		e.data = strconv.AppendInt(append(e.data, prefix...), n, 10)
	}
}

func (e *encoder) time(prefix string, at time.Time) {
	if !at.IsZero() {
		data, err := at.AppendText(append(e.data, prefix...))
		e.data, e.err = append(data, '"'), cmp.Or(e.err, err)
	}
}

func (e *encoder) flag(field string, set bool) {
	if set {
		e.data = append(e.data, field...)
	}
}
