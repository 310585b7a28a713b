//go:build !linux

package cgroup

import "errors"

var errUnsupported = errors.New("cgroups need Linux")

// Group is always empty on this system.
type Group struct{}

// Check always returns an error on this system.
func Check(Limits) error { return errUnsupported }

// UsesScopes returns false.
func UsesScopes() bool { return false }

// Create always returns an error on this system.
func Create(ID, Limits) (Group, error) { return Group{}, errUnsupported }

// Close does nothing on this system.
func (Group) Close() (outOfMemory, belowLimit bool) { return false, false }
