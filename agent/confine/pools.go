package confine

import (
	"math/big"
	"reflect"
	"slices"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
)

// assignPools sets the pool of each confined worker that may write a state. The pool has the workers that may write one
// of the same states or have a run in one. Workers that are not confined may write all states.
//
// Workers with equal pools share one gossip.Pool, which stays the same from one review to the next unless it changes.
func assignPools(members []Member, senders, before map[string]*sender, runs map[string][]string) {
	unconfined, byKey := involvedWorkers(members, senders, runs)
	pools := make(map[string]*gossip.Pool) // by the bytes of the set
	for name, s := range senders {
		if len(s.scope.Keys) == 0 {
			continue
		}
		set := new(big.Int).Set(unconfined)
		for _, key := range s.scope.Keys {
			set.Or(set, byKey[key])
		}

		id := string(set.Bytes())
		if pools[id] == nil {
			pools[id] = newPool(members, set)
			if earlier := before[name]; earlier != nil && reflect.DeepEqual(earlier.scope.Pool, pools[id]) {
				pools[id] = earlier.scope.Pool
			}
		}
		s.scope.Pool = pools[id]
	}
}

// involvedWorkers returns the workers that are not confined, and for each key the confined workers that may write its
// state or have a run in it. In each set, bit i represents members[i].
func involvedWorkers(members []Member, senders map[string]*sender, runs map[string][]string) (unconfined *big.Int, byKey map[string]*big.Int) {
	unconfined = new(big.Int)
	byKey = make(map[string]*big.Int)
	for i, m := range members {
		switch s := senders[m.Name]; {
		case s != nil:
			for _, key := range slices.Concat(s.scope.Keys, runs[m.Name]) {
				if byKey[key] == nil {
					byKey[key] = new(big.Int)
				}
				byKey[key].SetBit(byKey[key], i, 1)
			}
		case !m.Voter:
			unconfined.SetBit(unconfined, i, 1)
		}
	}
	return unconfined, byKey
}

func newPool(members []Member, set *big.Int) *gossip.Pool {
	pool := new(gossip.Pool)
	for i, m := range members[:set.BitLen()] {
		if set.Bit(i) == 1 {
			pool.Workers = append(pool.Workers, election.IndirectWorker{Name: m.Name, Tags: m.Tags, Confined: m.Confined})
		}
	}
	return pool
}
