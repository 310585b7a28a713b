package lease

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func FuzzDecodeRan(f *testing.F) {
	f.Add([]byte(`[{"jobSetId":"v1:a","jobs":{"boot":"i"}}]`), "v1:a", "boot")
	f.Add([]byte(`[null]`), "", "")
	f.Fuzz(func(t *testing.T, data []byte, set, job string) {
		r, err := DecodeRan(data)
		if err != nil {
			return
		}
		want, known := r.Jobs(set)[job]
		if !known {
			want = "me"
		}
		if by, ran := r.Add(set, "me", job).Jobs(set)[job]; by != want || !ran {
			t.Fatalf("%s after adding %q under %q: %q, %v", data, job, set, by, ran)
		}
	})
}

func TestRanRecordForgetsTheOldestSets(t *testing.T) {
	var r RanRecord
	for i := range maxRanSets + 1 {
		r = r.Add(fmt.Sprint("set-", i), "i", "boot")
		r = r.Add(fmt.Sprint("set-", i), "j", "warm")
	}
	if _, ran := r.Jobs("set-0")["boot"]; ran {
		t.Error("the oldest set is still there")
	}
	if got := slices.Sorted(maps.Keys(r.Jobs("set-1"))); !reflect.DeepEqual(got, []string{"boot", "warm"}) {
		t.Errorf("jobs of the second set: %v", got)
	}
	data := r.Encode()
	again, err := DecodeRan(data)
	if err != nil || !reflect.DeepEqual(again, r) {
		t.Errorf("%s decodes to %+v, %v", data, again, err)
	}
	assert.True(t, json.Valid(data), "the record should be valid JSON: %s", data)
	if empty := (RanRecord{}).Encode(); string(empty) != "[]" {
		t.Errorf("an empty record is %s", empty)
	}
}
