package jobset

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Limits of the labels of a job or a selection.
const (
	MaxLabels      = 16
	MaxLabelLength = 63 // of a key and of a value, in characters
)

// CheckKey returns an error unless key matches [a-z][a-z0-9_]* and is short enough.
func CheckKey(key string) error {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	switch {
	case len(key) > MaxLabelLength:
		return fmt.Errorf("the key of a label can have at most %d characters", MaxLabelLength)
	case strings.IndexAny(key, letters) != 0 || strings.Trim(key, letters+"0123456789_") != "":
		return fmt.Errorf("%q is not a valid key for a label", key)
	}
	return nil
}

// CheckValue returns an error unless value is a short and printable text that is not empty.
func CheckValue(value string) error {
	switch length := utf8.RuneCountInString(value); {
	case length == 0:
		return errors.New("the value of a label must not be empty")
	case length > MaxLabelLength:
		return fmt.Errorf("the value of a label can have at most %d characters, not %d", MaxLabelLength, length)
	case !utf8.ValidString(value) || strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsPrint(r) }):
		return fmt.Errorf("the value %q contains characters that are not printable", value)
	}
	return nil
}

// CheckLabels returns an error unless a job could have these labels.
func CheckLabels(labels map[string]string) error {
	if len(labels) > MaxLabels {
		return fmt.Errorf("at most %d labels are allowed, not %d", MaxLabels, len(labels))
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if err := CheckKey(key); err != nil {
			return fmt.Errorf("%w; %s", err, KeyHint)
		}
		if err := CheckValue(labels[key]); err != nil {
			return fmt.Errorf("label %s: %w", key, err)
		}
	}
	return nil
}

// KeyHint tells users how to correct a key that CheckKey refuses.
const KeyHint = "begin with a lower-case letter, and use only a-z, 0-9 and _"

// ParseLabels reads labels of the form KEY=VALUE. It returns nil for an empty list.
func ParseLabels(pairs []string) (map[string]string, error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	labels := map[string]string{}
	for _, pair := range pairs {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, fmt.Errorf("the label %q must have the form KEY=VALUE", pair)
		}
		if first, repeated := labels[key]; repeated && first != value {
			return nil, fmt.Errorf("no job can have both %q and %q: each label narrows the selection", key+"="+first, pair)
		}
		labels[key] = value
	}
	return labels, CheckLabels(labels)
}

// Pairs returns labels in the form KEY=VALUE, sorted. It is the inverse of ParseLabels.
func Pairs(labels map[string]string) []string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, key+"="+labels[key])
	}
	return pairs
}

// HasLabels reports whether labels contains all the wanted labels.
func HasLabels(labels, wanted map[string]string) bool {
	for key, value := range wanted {
		if own, ok := labels[key]; !ok || own != value {
			return false
		}
	}
	return true
}
