package api

import (
	"errors"
	"testing"
)

// The tests of this package cannot use testify, because "go mod tidy" would download it for
// every program that imports the package.

func wantEqual[T comparable](t *testing.T, subject string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %#v, want %#v", subject, got, want)
	}
}

func wantError(t *testing.T, subject string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got error %v, want %v", subject, got, want)
	}
}
