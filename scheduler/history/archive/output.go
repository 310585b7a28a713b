package archive

import (
	"cmp"
	"slices"
	"time"
)

// Output is the stored output of a run that has ended.
type Output struct {
	Job, Run string
	At       time.Time
	Size     int64 // bytes on disk
	Failed   bool  // the run did not succeed, or its outcome is unknown
}

// Outputs are the files with the output of this node's runs.
type Outputs interface {
	// Size returns the total size of all files in bytes, including runs in progress. It is called every few seconds.
	Size() int64
	List() ([]Output, error)
	Remove(Output) error
	// Expire removes what was printed before a time from the files that also have newer output.
	Expire(before time.Time) error
	// Shrink removes about excess bytes from the output of runs in progress.
	Shrink(excess int64) error
}

// limitOutput reduces the output from size to room bytes. With expire, it also removes what is too old.
func (k *pruner) limitOutput(size, room int64, expire bool) error {
	if k.outputs == nil {
		return nil
	}
	if size <= room && !expire {
		k.outputFull.Store(false)
		return nil
	}
	all, err := k.outputs.List()
	if err != nil {
		return err
	}
	oldest := k.ageLimit()
	left := size
	goal := room / 10 * 9
	for _, o := range removalOrder(all, oldest) {
		fits := size <= room || left <= goal
		if k.ctx.Err() != nil || fits && !o.At.Before(oldest) {
			break
		}
		if failed := k.outputs.Remove(o); failed != nil {
			err = cmp.Or(err, failed)
		} else {
			left -= o.Size
		}
	}
	if k.ctx.Err() != nil {
		return err
	}
	if left > room {
		err = cmp.Or(err, k.outputs.Shrink(k.outputs.Size()-goal))
	}
	if expire {
		err = cmp.Or(err, k.outputs.Expire(oldest))
	}
	k.outputFull.Store(left > room && k.outputs.Size() > room)
	return err
}

// removalOrder sorts output in the order of removal: first expired output, then successes, then failures. Each class
// begins with the oldest output of the job that takes the most space.
func removalOrder(all []Output, oldest time.Time) []Output {
	type group struct {
		job    string
		failed bool
	}
	type ranked struct {
		Output
		class int
		depth int64 // the size of this output and all newer ones of its group
	}
	slices.SortFunc(all, func(a, b Output) int { return b.At.Compare(a.At) })
	sizes := make(map[group]int64)
	order := make([]ranked, len(all))
	for i, o := range all {
		g := group{o.Job, o.Failed}
		sizes[g] += o.Size
		order[i] = ranked{o, 1, sizes[g]}
		if o.At.Before(oldest) {
			order[i].class = 0
		} else if o.Failed {
			order[i].class = 2
		}
	}
	slices.SortFunc(order, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(b.depth, a.depth), a.At.Compare(b.At))
	})
	for i, r := range order {
		all[i] = r.Output
	}
	return all
}
