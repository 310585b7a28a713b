package httpapi

import (
	"fmt"
	"testing"
	"testing/synctest"
)

// Requests that arrive before an answer is built share it; later ones get a new one.
func TestLargeAnswersAreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLargeResponses()
		for range cap(l.slots) {
			l.slots <- struct{}{}
		}
		built, release := 0, make(chan struct{})
		got := make(chan string, 100)
		ask := func() {
			go func() {
				data, err := l.get("a", func() ([]byte, error) {
					built++
					n := built
					<-release
					return fmt.Append(nil, n), nil
				})
				if err != nil {
					t.Error(err)
				}
				got <- string(data)
			}()
			synctest.Wait()
		}
		for range 5 {
			ask()
		}
		if built != 0 {
			t.Fatal("built without a slot")
		}
		<-l.slots
		synctest.Wait()
		ask()
		ask()
		if built != 1 {
			t.Errorf("%d are built in one slot", built)
		}
		close(release)
		counts := map[string]int{}
		for range 7 {
			counts[<-got]++
		}
		if counts["1"] != 5 || counts["2"] != 2 {
			t.Errorf("got %v", counts)
		}
	})
}
