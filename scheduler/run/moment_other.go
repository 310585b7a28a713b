//go:build !linux

package run

func currentMoment() Moment { return Moment{} }
