package lists

import (
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
)

func TestMap(t *testing.T) {
	if got := Map([]int{2, 1}, strconv.Itoa); !slices.Equal(got, []string{"2", "1"}) {
		t.Errorf("got %q", got)
	}
	if Map(nil, strconv.Itoa) == nil {
		t.Error("the result is nil, which JSON encodes as null")
	}
}

// Each call waits until all have begun, so sequential calls would deadlock.
func TestParallel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		list, got := []string{"a", "b", "c"}, make([]string, 3)
		var begun sync.WaitGroup
		begun.Add(len(list))
		Parallel(list, func(i int, element string) {
			begun.Done()
			begun.Wait()
			got[i] = element
		})
		if !slices.Equal(got, list) {
			t.Errorf("got %q", got)
		}
	})
}
