package election

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// Unclaimable is checked exhaustively: all answers of up to five voters and, for each unknown vote,
// every process that could get it.
func TestTallyKnowsThatNobodyCanWin(t *testing.T) {
	const me, x, y, z = "i-me", "i-x", "i-y", "i-z"
	candidates := []string{me, x, y, z}
	type told struct {
		silent bool
		answer Answer
		vote   string // "": unknown
	}
	kinds := []told{
		{silent: true},
		{answer: yes(), vote: me},
		{answer: takenBy(x), vote: x},
		{answer: takenBy(y), vote: y},
		{answer: takenBy("")},
		{answer: no(RefusedFenced)},
		{answer: no(RefusedTooOld)},
	}
	// winnable reports whether some process can have a majority.
	var winnable func(votes []string, from int) bool
	winnable = func(votes []string, from int) bool {
		i := slices.Index(votes[from:], "")
		if i < 0 {
			return slices.ContainsFunc(candidates, func(c string) bool {
				n := 0
				for _, v := range votes {
					if v == c {
						n++
					}
				}
				return n >= Quorum(len(votes))
			})
		}
		i += from
		defer func() { votes[i] = "" }()
		for _, c := range candidates {
			if votes[i] = c; winnable(votes, i+1) {
				return true
			}
		}
		return false
	}
	proofs := 0
	for n := 1; n <= 5; n++ {
		draw := make([]int, n)
		for more := true; more; more = next(draw, len(kinds)) {
			for _, numbered := range []bool{false, true} {
				tally, votes := NewTally(n), make([]string, n)
				tally.Numbered = numbered
				for i, k := range draw {
					voter := ownVoter
					if i > 0 {
						voter = peerVoter(fmt.Sprint(i))
					}
					if !kinds[k].silent {
						tally.Add(voter, kinds[k].answer)
					}
					votes[i] = kinds[k].vote
				}
				want := numbered && !winnable(votes, 0)
				if want {
					proofs++
				}
				if v := tally.Verdict(nil); v.Unclaimable != want {
					t.Fatalf("votes %q, numbered %t: unclaimable %t, want %t", votes, numbered, v.Unclaimable, want)
				}
			}
		}
	}
	if proofs == 0 {
		t.Error("no votes were split")
	}
}

// next counts up in digits below base; false after the highest number.
func next(digits []int, base int) bool {
	for i := range digits {
		if digits[i]++; digits[i] < base {
			return true
		}
		digits[i] = 0
	}
	return false
}

// Two hosts of one process are one vote. The other vote is unknown.
func TestTallyCountsAProcessOnceInAProof(t *testing.T) {
	tally := NewTally(3)
	tally.Numbered = true
	tally.Add(ownVoter, yes())
	tally.Add(peerVoter("b"), takenBy("i-b"))
	tally.Add(Voter{Host: "alias:1", InstanceID: "i-b"}, takenBy("i-x"))
	if tally.Verdict(nil).Unclaimable {
		t.Error("a vote that nobody told of was ruled out")
	}
}

func TestClaimNumbers(t *testing.T) {
	v, c := NewVotes(), voterAt(noon, time.Hour)
	for n := 1; n <= 3; n++ {
		if a := ask(v, c, fmt.Sprint("i-", n), at(0).Claim(n)); !a.Granted() {
			t.Errorf("claim %d: %+v", n, a)
		}
	}
	if at(0).Claim(1) != at(0) {
		t.Error("the first claim is not that of the firing itself")
	}
	if boot := (Firing{Job: "job"}); boot.Claim(2) != boot {
		t.Error("a one-shot has got an instant")
	}
}
