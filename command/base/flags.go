package base

import (
	"errors"
	"flag"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// FlagSet holds the options of a command, and adds the kinds of values that several commands have.
type FlagSet struct{ *flag.FlagSet }

// flagError rewrites an error of package flag for users.
func (c *Command) flagError(err error) error {
	if name, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -"); unknown {
		return c.unknownOption(strings.TrimPrefix(name, "-"))
	}
	return Usagef("%s", strings.NewReplacer("flag needs an argument: ", "missing value for ", " for flag ", " for ").Replace(err.Error()))
}

// Given reports whether an option is on the command line.
func (f FlagSet) Given(name string) (found bool) {
	f.Visit(func(option *flag.Flag) { found = found || option.Name == name })
	return found
}

// Toggle adds a boolean option that calls set if it is given.
func (f FlagSet) Toggle(name, usage string, set func(bool)) {
	f.BoolFunc(name, usage, func(value string) error {
		on, err := strconv.ParseBool(value)
		if err != nil {
			return errors.New("must be true or false")
		}
		set(on)
		return nil
	})
}

// AutoApprove adds the option -auto-approve, and its short form -y.
func (f FlagSet) AutoApprove(approved *bool, usage string) {
	f.BoolVar(approved, "auto-approve", false, usage)
	f.BoolVar(approved, "y", false, "Short for -auto-approve.")
}

// RepeatableValue is the value of an option whose occurrences add up.
type RepeatableValue func(string) error

// Set adds one occurrence of the option.
func (r RepeatableValue) Set(value string) error { return r(value) }

// String returns "", because the option has no default.
func (RepeatableValue) String() string { return "" }

// Repeatable adds an option that may be repeated, and calls add for each occurrence.
func (f FlagSet) Repeatable(name, usage string, add func(string) error) {
	f.Var(RepeatableValue(add), name, usage)
}

// single wraps the value of an option that may be given only once, and counts its occurrences.
type single struct {
	flag.Value
	count int
}

func (s *single) Set(value string) error {
	s.count++
	return s.Value.Set(value)
}

// IsBoolFlag tells package flag whether the option takes no value.
func (s *single) IsBoolFlag() bool {
	value, ok := s.Value.(interface{ IsBoolFlag() bool })
	return ok && value.IsBoolFlag()
}

// forbidRepeats makes checkRepeats refuse a second occurrence of all options that do not add up. Package flag would
// silently keep the last value.
func (f FlagSet) forbidRepeats() {
	f.VisitAll(func(option *flag.Flag) {
		if _, addsUp := option.Value.(RepeatableValue); !addsUp {
			option.Value = &single{Value: option.Value}
		}
	})
}

// checkRepeats returns a usage error if an option was repeated although it does not add up.
func (f FlagSet) checkRepeats() (err error) {
	f.Visit(func(option *flag.Flag) {
		if value, ok := option.Value.(*single); ok && value.count > 1 {
			err = Usagef("-%s may be given only once", option.Name)
		}
	})
	return err
}

// List adds an option that may be repeated.
func (f FlagSet) List(list *[]string, name, usage string) {
	f.Repeatable(name, usage, func(value string) error {
		*list = append(*list, value)
		return nil
	})
}

// Commas adds an option that may be repeated, and calls add for each of its comma-separated values.
func (f FlagSet) Commas(name, usage string, add func(string) error) {
	f.Repeatable(name, usage, func(values string) error {
		for value := range strings.SplitSeq(values, ",") {
			if err := add(value); err != nil {
				return err
			}
		}
		return nil
	})
}

// Parameters adds the option -set, and returns the values of parameters that it collects.
func (f FlagSet) Parameters(usage string) map[string]string {
	set := map[string]string{}
	f.Repeatable("set", usage, func(text string) error {
		name, value, ok := strings.Cut(text, "=")
		if !ok && jobspec.IsVariableName(name) {
			return errors.New("expected NAME=VALUE: add the value of " + name)
		}
		if !ok || name == "" {
			return errors.New("expected NAME=VALUE")
		}
		if _, isSet := set[name]; isSet {
			return errors.New(name + " may be set only once")
		}
		set[name] = value
		return nil
	})
	return set
}

// ErrNotInstant is the error of ParseInstant for a text in an unknown format.
var ErrNotInstant = errors.New("expected a time such as 2026-03-29T01:30:00Z or 2026-03-29")

// ParseInstant accepts RFC 3339, the form that the tables show, and a date, which means midnight UTC.
func ParseInstant(value string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, render.InstantLayout, time.DateOnly} {
		switch at, err := time.Parse(layout, value); {
		case err != nil:
		case at.UTC().Year() <= 1: // the zero time would mean that the option was not given
			return time.Time{}, errors.New("must be after the year 1")
		default:
			return at, nil
		}
	}
	return time.Time{}, ErrNotInstant
}

// IsDate reports whether the value of an option is a date without a time of day.
func IsDate(value string) bool {
	_, err := time.Parse(time.DateOnly, value)
	return err == nil
}

// Bound adds an option that accepts the same formats as ParseInstant, but treats a date as a whole day.
func (f FlagSet) Bound(name, usage string) *timetext.Bound {
	b := new(timetext.Bound)
	f.Func(name, usage, func(value string) (err error) {
		b.Time, err = ParseInstant(value)
		b.IsDate = IsDate(value)
		return err
	})
	return b
}

// ConfigDuration adds an option that sets d.
func (f FlagSet) ConfigDuration(d *time.Duration, name, usage string) {
	f.Func(name, usage, func(value string) (err error) {
		*d, err = parseDuration(value)
		return err
	})
}

// Lifetime is like ConfigDuration, but accepts only values between one second and longest.
func (f FlagSet) Lifetime(d *time.Duration, longest time.Duration, name, usage string) {
	f.Func(name, usage, func(value string) (err error) {
		if *d, err = parseDuration(value); err != nil || *d < time.Second || *d > longest {
			return errors.New("must be 1s to " + timetext.FormatDuration(longest))
		}
		return nil
	})
}

// parseDuration parses a duration in the syntax of the configuration. It also accepts a sign, and 0 without a unit.
func parseDuration(value string) (time.Duration, error) {
	if d, err := time.ParseDuration(value); err == nil {
		return d, nil
	}
	return timetext.ParseDuration(strings.TrimPrefix(value, "+"))
}
