package gossip

import (
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Every node counts one key up, while nodes restart and links are cut and healed in one or both directions. No
// number is stored twice.
func TestNoWriteIsLost(t *testing.T) {
	t.Parallel()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	cluster, a, b, c := written(t, realTimeouts)
	nodes := []*storeNode{a, b, c}

	var alive [3]atomic.Pointer[Manager]
	var numbers sync.Map
	var writes atomic.Int64
	var over atomic.Bool
	var wg sync.WaitGroup
	defer wg.Wait()
	defer over.Store(true)
	for i, n := range nodes {
		alive[i].Store(n.Manager)
		wg.Go(func() {
			for ; !over.Load(); <-time.After(rand.N(20 * time.Millisecond)) {
				var number int
				n.busy.Lock()
				errs := alive[i].Load().Update(t.Context(), []string{"k"}, func(_ string, r store.Read) ([]byte, error) {
					number, _ = strconv.Atoi(string(r.Value))
					return strconv.AppendInt(nil, int64(number+1), 10), nil
				})
				n.busy.Unlock()
				if errs[0] != nil {
					continue
				}
				if other, twice := numbers.LoadOrStore(number, n.host); twice {
					t.Errorf("%s and %s counted up from %d", other, n.host, number)
				}
				writes.Add(1)
			}
		})
	}
	for range 25 {
		i, other := random.IntN(len(nodes)), nodes[random.IntN(len(nodes))]
		if n := nodes[i]; n == other {
			n.crash()
			alive[i].Store(n.boot("a", "b", "c").Manager)
		} else {
			cluster.wires.set(n.host, other.host, cut(random.IntN(3)))
		}
		<-time.After(time.Duration(random.IntN(400)) * time.Millisecond)
		if random.IntN(3) == 0 {
			cluster.sever(0, "a b c", "a b c")
		}
	}
	cluster.sever(0, "a b c", "a b c")
	before := writes.Load()
	testutil.Await(t, "the writes go on", func() bool { return writes.Load() > before+10 })
	t.Logf("%d writes", writes.Load())
}
