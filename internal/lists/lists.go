// Package lists provides two slice functions that the standard library lacks: [Map] and [Parallel].
package lists

import "sync"

// Map returns the results of convert, in order. The result is never nil.
func Map[T, U any](list []T, convert func(T) U) []U {
	out := make([]U, len(list))
	for i, element := range list {
		out[i] = convert(element)
	}
	return out
}

// Parallel calls do for each element in its own goroutine, and waits for all of them.
func Parallel[T any](list []T, do func(i int, element T)) {
	var calls sync.WaitGroup
	for i, element := range list {
		calls.Go(func() { do(i, element) })
	}
	calls.Wait()
}
