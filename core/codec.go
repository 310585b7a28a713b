package core

import (
	"encoding/binary"
	"errors"
	"slices"
)

// format is the first byte of an encoded state.
const format = 1

// ErrFormat means that a stored value is damaged, or of a later version.
var ErrFormat = errors.New("the stored state cannot be read")

// coder reads or writes a value, so that one function describes both directions. Numbers are varints. Each
// instant is relative to the one before, and a name is spelled out at most once. Kubernetes keeps
// the states of all jobs in one object, and these compress well.
type coder struct {
	data     []byte
	reading  bool
	failed   bool
	key, job string
	last     Time
	texts    []string          // that were read
	numbers  map[string]uint64 // of the texts that were written
	listed   int               // the length of the newest list that was written, as a guess at the number of texts
	room     [96]byte          // enough for most states
}

func number[T ~uint8 | ~uint32 | ~uint64 | ~int | ~int64](c *coder, v *T) {
	if !c.reading {
		c.data = binary.AppendUvarint(c.data, uint64(*v))
		return
	}
	x, n := binary.Uvarint(c.data)
	c.failed = c.failed || n <= 0
	*v, c.data = T(x), c.data[max(n, 0):]
}

func list[S ~[]T, T any](c *coder, l *S, code func(*T)) {
	n := uint64(len(*l))
	if number(c, &n); !c.reading {
		c.listed = len(*l)
		for i := range *l {
			code(&(*l)[i])
		}
		return
	}
	*l = slices.Grow(*l, int(min(n, uint64(len(c.data)/8)))) //nolint:gosec // memory grows with the input, whatever n says
	for ; n > 0 && !c.failed; n-- {
		*l = append(*l, *new(T))
		code(&(*l)[len(*l)-1])
	}
}

// signed codes a difference, with the sign in its lowest bit.
func (c *coder) signed(d int64) int64 {
	x := uint64(d<<1 ^ d>>63) //nolint:gosec // only the bits count
	number(c, &x)
	return int64(x>>1) ^ -int64(x&1)
}

func (c *coder) times(times ...*Time) {
	for _, t := range times {
		d := int64(*t - c.last)
		switch { // 0 stands for no instant
		case *t == 0:
			d = 0
		case d >= 0:
			d++
		}
		if d = c.signed(d); d != 0 {
			c.last += Time(d - min(max(d, 0), 1))
			*t = c.last
		}
	}
}

// token codes a fencing token. One that is derived from a firing is relative to the last instant. That of a lease
// is far lower, and is written as it is, so that it has the same bytes in all states.
func (c *coder) token(t *uint64) {
	base := uint64(c.last) * 1000 //nolint:gosec // it may wrap, in both directions alike
	derived := *t > base/2
	if c.flags(&derived); derived {
		*t = base + uint64(c.signed(int64(*t-base))) //nolint:gosec // it may wrap, in both directions alike
	} else {
		number(c, t)
	}
}

func (c *coder) flags(flags ...*bool) {
	var bits uint32
	for i, f := range flags {
		if *f {
			bits |= 1 << i
		}
	}
	number(c, &bits)
	for i, f := range flags {
		*f = bits&(1<<i) != 0
	}
}

func (c *coder) name(s *string) { c.text(s, c.job) }

// text codes 0 for the usual text, an odd number for one that has occurred before, or twice the length of a new one.
func (c *coder) text(s *string, usual string) {
	var n uint64
	if earlier, ok := c.numbers[*s]; ok && *s != usual {
		n = 2*earlier + 1
	} else if *s != usual {
		n = 2 * uint64(len(*s))
	}
	switch number(c, &n); {
	case n == 0 && c.reading:
		*s = usual
	case n == 0, n%2 == 1 && !c.reading:
	case !c.reading:
		if c.data = append(c.data, *s...); c.numbers == nil {
			c.numbers = make(map[string]uint64, c.listed)
		}
		c.numbers[*s] = uint64(len(c.numbers))
	case n%2 == 1 && n/2 < uint64(len(c.texts)):
		*s = c.texts[n/2]
	case n%2 == 1 || n/2 > uint64(len(c.data)):
		c.failed = true
	default:
		*s, c.data = string(c.data[:n/2]), c.data[n/2:]
		c.texts = append(c.texts, *s)
	}
}

func (c *coder) span(s *Span) { c.times(&s.First, &s.Last) }

func (c *coder) mark(m *Mark) {
	c.name(&m.Job)
	c.times(&m.At)
}

func (c *coder) run(r *Run) {
	c.text(&r.Chain, c.key)
	c.name(&r.Job)
	c.times(&r.Firing)
	number(c, &r.Request)
	number(c, &r.Attempt)
}

func (s *State) code(c *coder) {
	number(c, &s.Timetable)
	c.times(&s.Since, &s.Fence, &s.Imported)
	list(c, &s.Unrun, c.span)
	c.times(&s.Gap.First, &s.Gap.Last, &s.Next, &s.Decided)
	c.token(&s.Token)
	list(c, &s.Backlog, c.span)
	list(c, &s.Rounds, func(r *Round) {
		c.times(&r.Firing)
		list(c, &r.Work, func(w *Work) {
			c.name(&w.Job)
			number(c, &w.Request)
			number(c, &w.Attempt)
			number(c, &w.Delays)
			number(c, &w.Holder)
			c.token(&w.Token)
			c.times(&w.Asked, &w.From, &w.Until)
			number(c, &w.Result)
			number(c, &w.Cause)
			step := w.Follows != 0
			if c.flags(&w.Owed, &w.Manual, &w.Last, &w.Settled, &w.Moved, &step, &w.Forced, &w.Replaces, &w.Once); step {
				number(c, &w.Follows)
			}
		})
	})
	list(c, &s.Outbox, func(o *Outcome) {
		c.run(&o.Run)
		c.times(&o.First, &o.Asked)
		number(c, &o.Count)
		number(c, &o.Result)
		number(c, &o.Cause)
		number(c, &o.Holder)
		dated := o.Ended != 0
		if c.flags(&o.Final, &dated); dated {
			c.times(&o.Ended)
		}
	})
	list(c, &s.Answered, func(r *Receipt) {
		number(c, &r.ID)
		c.times(&r.At, &r.Asked)
	})
	r := &s.Rewound
	rewound := len(s.Ahead) + len(r.Peaks)
	usual := []Assignment{{Span{1, s.Decided}, c.key}}
	if s.Decided == 0 {
		usual = nil
	}
	moved := !c.reading && !slices.Equal(s.Assigned, usual)
	if moved || r.At != 0 || r.Trusted || r.Since != 0 || r.Owed != 0 || r.Missed != (Span{}) {
		rewound++
	}
	edited := len(s.Left) + rewound
	if s.Dormant {
		edited++
	}
	rare := len(s.Source) + len(s.Halts) + len(s.Places) + edited
	follows := func(items int) bool { return items > 0 || c.reading && len(c.data) > 0 } // most states end here
	if follows(len(s.Firsts) + len(s.Members) + rare) {
		list(c, &s.Firsts, c.name)
	}
	if follows(len(s.Members) + rare) {
		list(c, &s.Members, func(m *Member) {
			c.name(&m.Job)
			c.times(&m.Had)
		})
	}
	if follows(rare) {
		c.text(&s.Source, "")
		list(c, &s.Halts, c.mark)
		list(c, &s.Places, c.mark)
	}
	if follows(edited) {
		list(c, &s.Left, c.mark)
		c.flags(&s.Dormant)
	}
	if follows(rewound) {
		list(c, &s.Ahead, c.span)
		list(c, &r.Peaks, func(peak *Peak) { c.times(&peak.Decided, &peak.Next) })
		owed := r.Owed != 0
		c.flags(&r.Trusted, &owed, &moved)
		if c.times(&r.At, &r.Since, &r.Missed.First, &r.Missed.Last); owed {
			c.times(&r.Owed)
		}
	}
	if moved {
		list(c, &s.Assigned, func(a *Assignment) {
			c.span(&a.Span)
			c.text(&a.Chain, c.key)
		})
	} else if c.reading {
		s.Assigned = slices.Clone(usual)
	}
}

func (q *Queue) code(c *coder) {
	list(c, q, func(t *Ticket) {
		c.run(&t.Run)
		number(c, &t.Holder)
		list(c, &t.Uses, c.name)
		c.times(&t.Due)
		c.flags(&t.Held)
	})
}

func encode(key string, code func(*coder)) []byte {
	c := &coder{key: key, job: Name(key)}
	c.data = append(c.room[:0], format)
	code(c)
	return slices.Clone(c.data) // it is kept for long, so without the spare room
}

func decode(key string, data []byte, code func(*coder)) error {
	if len(data) == 0 {
		return nil
	}
	c := &coder{data: data[1:], reading: true, failed: data[0] != format, key: key, job: Name(key)}
	if code(c); c.failed || len(c.data) > 0 {
		return ErrFormat
	}
	return nil
}

// Encode returns the value to store for the chain with a key. That of a state without content is empty.
func (s State) Encode(key string) []byte {
	if s.Timetable == 0 && len(s.Rounds)+len(s.Outbox)+len(s.Answered)+len(s.Assigned) == 0 && s.Fence == 0 {
		return []byte{}
	}
	return encode(key, s.code)
}

// Decode reads a stored value. No value is the zero State. The error is ErrFormat.
func Decode(key string, data []byte) (s State, err error) {
	err = decode(key, data, s.code)
	return s, err
}
