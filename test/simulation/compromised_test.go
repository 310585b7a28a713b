package simulation

import (
	"maps"
	"math"
	"reflect"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
)

// This file lets the first confined worker send arbitrary messages to the store, also in the calm phase. The jobs that
// select it have no guarantees then. All checks still apply to the others.

// isSpoiled reports whether a compromised worker may run a job, or write a key.
func (w *world) isSpoiled(name core.JobID) bool { return w.compromised && w.isTagged(name) }

// forger makes up the messages of the compromised worker. It knows the true states and ballots, so that its messages
// would be accepted from another worker.
type forger struct {
	*node
	keys []string // of the whole store
}

func (w *world) compromise() {
	keys := keysOf(slices.Sorted(maps.Keys(w.jobs)))
	keys = append(keys, core.SlotsKey, register.MembersKey)
	w.at(faultsFrom, forger{w.nodes[w.size], keys}.keepSending)
}

func (f forger) keepSending() {
	voters := f.nodes[:f.size]
	m := f.message(pick(f.world, voters...).disk)
	for _, voter := range voters {
		if to := voter.agent; to != nil && !f.oneIn(8) {
			f.send(f.index, voter.index, to, true, func() { to.receive(f.node, m) })
		}
	}
	f.after(f.upTo(200), nil, f.keepSending)
}

// message tries each way to read and to replace the value that a voter has for some key.
func (f forger) message(voter *disk) register.Message {
	key := f.anyKey()
	cell := voter.cells[key]
	ballot := cell.Promised
	ballot.Round++
	value := f.value(key, voter)
	forged := register.Copy{Key: key, Ballot: ballot, Value: value}

	list := voter.acceptor.Members.Version
	m := register.Message{
		Members: register.Members{Version: list + 1, Nodes: []string{f.name}},
		Requests: []register.Request{
			{Key: key, List: list},
			{Key: key, List: list, Now: f.now(), Ballot: ballot},
			{Key: key, List: list, Now: f.now(), Ballot: ballot, Value: value},
		},
		Replies: []register.Reply{{Copy: forged, To: cell.Promised, OK: true, Now: f.now()}},
		Beat:    &register.Beat{Configured: []string{f.name}, Copies: []register.Copy{forged}, Fetch: []string{key}},
	}
	if f.oneIn(2) {
		f.distort(reflect.ValueOf(&m).Elem())
	}
	return m
}

// value returns a distorted state of that key or of another one.
func (f forger) value(key string, voter *disk) []byte {
	source := pick(f.world, key, key, f.anyKey())
	state, _ := core.Decode(source, voter.cells[source].Value) // The zero state is as good a start.
	f.distort(reflect.ValueOf(&state).Elem())
	return state.Encode(key)
}

// anyKey prefers the worker's own keys, because most messages with others are refused.
func (f forger) anyKey() string {
	if f.oneIn(3) {
		return pick(f.world, f.keys...)
	}
	return string(pick(f.world, f.taggedJobs...))
}

// distort replaces some parts of a value.
func (f forger) distort(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Pointer:
		f.distort(v.Elem())
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			f.distort(field)
		}
	case v.Type() == reflect.TypeFor[[]byte]():
		if f.oneIn(10) {
			v.SetLen(v.Len() / 2)
		}
	case v.Kind() == reflect.Slice:
		if f.oneIn(10) {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		}
		for i := range v.Len() {
			f.distort(v.Index(i))
		}
	case v.Kind() == reflect.String && v.IsZero(), f.oneIn(8):
		f.replace(v)
	}
}

// replace gives a name, a flag or a number a plausible or an extreme value.
func (f forger) replace(v reflect.Value) {
	holder := pick(f.world, f.nodes[:f.size+f.workers]...).disk.holder
	nearNow := f.now() - 30_000 + f.upTo(60_000)
	number := pick(f.world, f.upTo(8), Time(holder), nearNow, nearNow/1000*1000)
	if f.oneIn(8) {
		number = pick[Time](f.world, -1, 200e12, math.MaxInt64, math.MinInt64)
	}
	switch {
	case v.CanInt():
		v.SetInt(int64(number))
	case v.CanUint():
		v.SetUint(uint64(number))
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	default:
		v.SetString(f.anyKey())
	}
}
