package main

import (
	"os"
	"testing"
)

// The reference page is up to date.
func TestPageIsFresh(t *testing.T) {
	want, err := page()
	if err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile("../../website/reference.md")
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("website/reference.md is stale: run go generate ./tools/confdoc")
	}
}
