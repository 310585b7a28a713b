package confine

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// ErrRefused is the error of a message with a part that the table refuses.
var ErrRefused = errors.New("a confined worker may not send this")

// check returns the value that takes the place of a part, or why the message fails.
type check func(from *sender, value json.RawMessage) (json.RawMessage, error)

// typed returns a check that decodes the value. Only what correct has seen is encoded again.
func typed[T any](correct func(*sender, *T) error) check {
	return func(from *sender, value json.RawMessage) (json.RawMessage, error) {
		decoded := new(T)
		if err := json.Unmarshal(value, decoded); err != nil {
			return nil, err
		}
		if err := correct(from, decoded); err != nil {
			return nil, err
		}
		return json.Marshal(decoded)
	}
}

// filter returns a JSON object with only the parts that a section allows. Names must match exactly, because the decoder
// of the receiver would take "Pauses" for "pauses".
func (s section) filter(from *sender, message json.RawMessage) (json.RawMessage, error) {
	var parts map[string]json.RawMessage
	if err := json.Unmarshal(message, &parts); err != nil {
		return nil, err
	}
	for name, value := range parts {
		var err error
		switch r := s[name]; {
		case r.refused:
			err = fmt.Errorf("%w: %s", ErrRefused, name)
		case !r.allowed:
			delete(parts, name)
		case r.parts != nil:
			parts[name], err = r.parts.filter(from, value)
		case r.check != nil:
			parts[name], err = r.check(from, value)
		}
		if err != nil {
			return nil, err
		}
	}
	return json.Marshal(parts)
}

// allowedFields returns a copy of a struct in which the fields that a section does not allow are zero.
func allowedFields[T any](s section, message T) T {
	value := reflect.ValueOf(&message).Elem()
	for i := range value.NumField() {
		if !s[value.Type().Field(i).Name].allowed {
			value.Field(i).SetZero()
		}
	}
	return message
}

func (*sender) knownRequestType(name *string) error {
	if !requestTypes[*name].allowed {
		return fmt.Errorf("%w: a request of the type %.20q", ErrRefused, *name)
	}
	return nil
}

// ownOneShots lets a worker claim only its own @reboot jobs.
func (s *sender) ownOneShots(b *election.Ballot) error {
	for _, job := range b.Jobs {
		if !s.hasState(job) {
			return fmt.Errorf("%w: a claim of the job %.40q", ErrRefused, job)
		}
	}
	return nil
}

// ownMatches keeps the results of a search that are from the worker's own runs.
func (s *sender) ownMatches(found *[]peer.Found) error {
	*found = slices.DeleteFunc(*found, func(f peer.Found) bool { return f.Node != s.name || s.isForeign(f.Job) })
	return nil
}

// ownOrders removes the commands from a worker's orders, because an operator might run them on a voter.
func (s *sender) ownOrders(orders *[]api.Order) error {
	for i := range *orders {
		(*orders)[i].Command = ""
	}
	return nil
}

// seldom limits a request for which the voter may write a setting. Many of them would abort the writes of an operator.
func seldom(from *sender, value json.RawMessage) (json.RawMessage, error) {
	if !from.settings.Allow() {
		return nil, errors.New("too many requests: try again in a second")
	}
	return value, nil
}
