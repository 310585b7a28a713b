package core

import (
	"encoding/binary"
	"slices"
)

// coder reads or writes a value, so that one function describes both directions. Numbers are varints. Each
// timestamp is stored relative to the previous timestamp, and each name is stored in full at most once.
// Kubernetes keeps the states of all jobs in one object, and values of this kind compress well.
type coder struct {
	data     []byte // data is the unread input, or the output so far.
	reading  bool
	failed   bool
	key, job string // The state's key and job name are implied, and are not stored.
	lastTime Time

	hasTimeOutOfRange bool // See State.IsPlausible.

	textsRead    []string
	textsWritten map[string]uint64 // textsWritten maps each text to its index.
	lastListLen  int               // lastListLen serves as an estimate of the number of texts.
}

// number reads or writes an unsigned number.
func number[T ~uint8 | ~uint32 | ~uint64 | ~int | ~int64](c *coder, v *T) {
	if !c.reading {
		c.data = binary.AppendUvarint(c.data, uint64(*v))
		return
	}
	x, n := binary.Uvarint(c.data)
	if n <= 0 {
		c.failed = true
		return
	}
	*v, c.data = T(x), c.data[n:]
}

// list reads or writes the length of a list, and then each item.
func list[S ~[]T, T any](c *coder, l *S, code func(*T)) {
	n := uint64(len(*l))
	number(c, &n)
	if !c.reading {
		c.lastListLen = len(*l)
		for i := range *l {
			code(&(*l)[i])
		}
		return
	}
	*l = slices.Grow(*l, int(min(n, uint64(len(c.data)/2)))) //nolint:gosec // memory grows with the input, whatever n says
	for ; n > 0 && !c.failed; n-- {
		*l = append(*l, *new(T))
		code(&(*l)[len(*l)-1])
	}
}

// optional reports whether an optional section follows. When writing, it returns needed. When reading, it
// checks whether any input is left.
func (c *coder) optional(needed bool) bool {
	if c.reading {
		return len(c.data) > 0
	}
	return needed
}

// signed reads or writes a difference, with the sign in its lowest bit, and returns it.
func (c *coder) signed(d int64) int64 {
	x := uint64(d<<1 ^ d>>63) //nolint:gosec // only the bits count
	number(c, &x)
	return int64(x>>1) ^ -int64(x&1)
}

// times reads or writes each timestamp as the difference from the previous one. The code 0 means that the time
// is unset, so non-negative differences are incremented by one.
func (c *coder) times(times ...*Time) {
	for _, t := range times {
		code := int64(*t - c.lastTime)
		switch {
		case *t == 0:
			code = 0
		case code >= 0:
			code++
		}
		code = c.signed(code)
		if code == 0 {
			continue
		}
		if code > 0 {
			code--
		}
		c.lastTime += Time(code)
		*t = c.lastTime
		c.hasTimeOutOfRange = c.hasTimeOutOfRange || !t.isInRange()
	}
}

// token reads or writes a fencing token. A token derived from a firing time is stored relative to the previous
// timestamp. A lease token, as in the states of versions before 0.13, is far smaller and is stored unchanged.
func (c *coder) token(t *uint64) {
	base := uint64(c.lastTime) * 1000 //nolint:gosec // it may wrap, in both directions alike
	derived := *t > base/2
	c.flags(&derived)
	if derived {
		*t = base + uint64(c.signed(int64(*t-base))) //nolint:gosec // it may wrap, in both directions alike
	} else {
		number(c, t)
	}
}

// flags reads or writes booleans as the bits of one number, starting with the lowest bit.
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

// name reads or writes the name of a limit.
func (c *coder) name(s *string) { c.text(s, c.job) }

func (c *coder) jobID(id *JobID) { c.name((*string)(id)) }

// text reads or writes a string. A string equal to usual is encoded as 0, and a repeated string as 2*index+1.
// A new string is encoded as 2*length, followed by its bytes.
func (c *coder) text(s *string, usual string) {
	if c.reading {
		*s = c.readText(usual)
	} else {
		c.writeText(*s, usual)
	}
}

func (c *coder) writeText(s, usual string) {
	if s == usual || s == "" {
		c.data = append(c.data, 0)
		return
	}
	if index, ok := c.textsWritten[s]; ok {
		c.data = binary.AppendUvarint(c.data, 2*index+1)
		return
	}
	c.data = binary.AppendUvarint(c.data, 2*uint64(len(s)))
	c.data = append(c.data, s...)
	if c.textsWritten == nil {
		c.textsWritten = make(map[string]uint64, c.lastListLen)
	}
	c.textsWritten[s] = uint64(len(c.textsWritten))
}

func (c *coder) readText(usual string) string {
	var code uint64
	number(c, &code)
	n, isIndex := code/2, code%2 == 1
	switch {
	case code == 0:
		return usual
	case isIndex && n < uint64(len(c.textsRead)):
		return c.textsRead[n]
	case isIndex || n > uint64(len(c.data)):
		c.failed = true
		return ""
	}
	s := string(c.data[:n])
	c.data = c.data[n:]
	c.textsRead = append(c.textsRead, s)
	return s
}
