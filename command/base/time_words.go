package base

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/timetext"
)

// This file lets every option that takes a TIME accept words such as yesterday or sat 22:00.

// lookingAhead lists the commands in which a weekday is the next one. In all others, it is the last one.
var lookingAhead = []string{"pause", "resume", "silence", "unsilence", "next"}

// timeOption wraps the value of an option that takes a TIME. It holds words back until all options are known.
type timeOption struct {
	flag.Value
	name  string
	text  string // "" unless the value is in words
	words timetext.Words
}

func (o *timeOption) Set(text string) error {
	if words, ok := timetext.ParseWords(text); ok {
		o.text, o.words = text, words
		return nil
	}
	if err := o.Value.Set(text); err != nil {
		return fmt.Errorf("%w; words such as today or sat 22:00 work too", err)
	}
	return nil
}

// acceptTimeWords wraps the options that take a TIME. They are in alphabetical order, so -from precedes -to and -until.
func (c *Command) acceptTimeWords() {
	c.Flags.VisitAll(func(option *flag.Flag) {
		if placeholder, _ := flag.UnquoteUsage(option); placeholder == "TIME" {
			wrapped := &timeOption{Value: option.Value, name: option.Name}
			option.Value = wrapped
			c.timeOptions = append(c.timeOptions, wrapped)
		}
	})
}

// joinTimeWords joins a day with the time of day in the next argument, so that -from sat 22:00 needs no quotes.
func (c *Command) joinTimeWords(args []string) []string {
	args = slices.Clone(args)
	for i := 0; i+1 < len(args); i++ {
		option, day, hasValue := strings.Cut(args[i], "=")
		if !hasValue && i > 0 {
			option, day = args[i-1], args[i]
		}
		if _, isWords := timetext.ParseWords(day + " " + args[i+1]); isWords && c.isTimeOption(option) {
			args = slices.Replace(args, i, i+2, args[i]+" "+args[i+1])
		}
	}
	return args
}

func (c *Command) isTimeOption(arg string) bool {
	return slices.ContainsFunc(c.timeOptions, func(o *timeOption) bool { return arg == "-"+o.name || arg == "--"+o.name })
}

// resolveTimeWords passes the meaning of the words to their options, and prints it.
func (c *Command) resolveTimeWords() error {
	var start time.Time // of the period, if -from is in words
	for _, o := range c.timeOptions {
		if o.text == "" {
			continue
		}
		at := c.instantOf(o.words, start)
		if o.name == "from" {
			start = at
		}
		value, meaning := c.timeValue(o, at)
		if err := o.Value.Set(value); err != nil {
			return Usagef("invalid value %q for -%s: %v", o.text, o.name, err)
		}
		c.Notef("-%s %s means %s", o.name, o.text, meaning)
	}
	return nil
}

// instantOf returns the instant that words name. A weekday that ends a future period follows its start, which may be zero.
func (c *Command) instantOf(words timetext.Words, start time.Time) time.Time {
	now := c.Now()
	switch {
	case !slices.Contains(lookingAhead, c.Name):
		return words.Last(now)
	case start.IsZero():
		return words.Next(now, now)
	}
	return words.Next(now, start)
}

// timeValue returns an instant as the value for an option, and as a text for the user. A whole day is treated as the
// option treats a date: -at selects the firing of that day, and a range includes the day.
func (c *Command) timeValue(o *timeOption, at time.Time) (value, meaning string) {
	const layout = "Mon 2006-01-02 15:04:05Z07:00"
	switch {
	case !o.words.IsWholeDay:
	case o.name == "at":
		return at.Format(time.DateOnly), at.Format("Mon " + time.DateOnly)
	case o.name == "to":
		at = timetext.Bound{Time: at, IsDate: true}.Last(at.Location())
	case c.Name == "next": // Its -from excludes the instant itself.
		return at.Add(-time.Nanosecond).Format(time.RFC3339Nano), at.Format(layout)
	}
	return at.Format(time.RFC3339Nano), at.Format(layout)
}
