package gossip

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
)

// A state survives encoding and decoding.
func TestStateRoundTrip(t *testing.T) {
	elect := false
	r := election.Report{
		NodeName: "node é", InstanceID: NewInstanceID(), JobSetID: "v1:abc", Size: 5, Policy: election.Spread, ElectLeader: &elect,
		Members: []election.Member{
			{NodeName: "a", InstanceID: "1", Agreed: true, Tags: []string{"db", "größe-2"}}, {NodeName: "b", InstanceID: "2", Holder: 1<<64 - 1}, {NodeName: "c", InstanceID: "3", Agreed: true, Stopping: true},
		},
		MutualAgreeing: []string{"a"}, QuorateVouched: []string{}, RanRebootJobs: []string{"boot", "warm"},
		RebootHolders: map[string]string{"boot": NewInstanceID()}, Stopping: true,
	}
	in, took, code := 12.5, 0.25, -1
	jobs := map[string]api.JobSummary{
		"never": {Enabled: true, ScheduledIn: &in},
		"ran":   {Running: true, Last: &api.LastSummary{Outcome: "cancelled", FinishedAt: "2026-03-01T00:00:00Z", Duration: &took, ExitCode: &code}},
	}
	w := wireReport(r)
	w.Version, w.Summaries, w.SummariesTruncated = 7, validSummaries(maps.Clone(jobs)), true
	data, err := w.encode()
	if err != nil {
		t.Fatal(err)
	}
	s, err := decodeState(data, maxStateBytes)
	if err != nil {
		t.Fatal(err)
	}
	if want := (state{report: r, version: 7, summaries: s.summaries, truncated: true}); !reflect.DeepEqual(s, want) || !reflect.DeepEqual(decodeSummaries(s.summaries), jobs) {
		t.Errorf("got  %+v\nwant %+v", s, want)
	}
}

// An invalid field counts as not reported and does not affect other fields.
func TestStateDegrades(t *testing.T) {
	long := strings.Repeat("x", maxNameLen+1)
	many := `["` + strings.Repeat(`x","`, maxSetLen) + `y"]`
	for _, test := range []struct {
		field string
		get   func(state) any
		want  any
	}{
		{`"instance_id": 7`, func(s state) any { return s.report.InstanceID }, ""},
		{`"instance_id": "` + long + `"`, func(s state) any { return s.report.InstanceID }, ""},
		{`"job_set_id": "v1:\u0000"`, func(s state) any { return s.report.JobSetID }, ""},
		{`"cluster_size": true`, func(s state) any { return s.report.Size }, 0},
		{`"cluster_size": "3"`, func(s state) any { return s.report.Size }, 0},
		{`"cluster_size": 3.5`, func(s state) any { return s.report.Size }, 0},
		{`"cluster_size": -3`, func(s state) any { return s.report.Size }, 0},
		{`"cluster_size": 99999999999999999999`, func(s state) any { return s.report.Size }, 0},
		{`"distribution": "chaos"`, func(s state) any { return s.report.Policy }, election.Distribution("")},
		{`"elect_leader": 1`, func(s state) any { return s.report.ElectLeader }, (*bool)(nil)},
		{`"members": {}`, func(s state) any { return s.report.Members }, []election.Member(nil)},
		{`"members": null`, func(s state) any { return s.report.Members }, []election.Member(nil)},
		{`"members": []`, func(s state) any { return s.report.Members }, []election.Member{}},
		{`"members": [{"node_name":"a"}, 3, {"node_name":"b","instance_id":"i","agreed":"yes"}]`, func(s state) any { return s.report.Members }, []election.Member{{NodeName: "b", InstanceID: "i"}}},
		{`"members": [{"node_name":"b","instance_id":"i","tags":["db"]}]`, func(s state) any { return s.report.Members }, []election.Member{{NodeName: "b", InstanceID: "i"}}},
		{`"members": [{"node_name":"b","instance_id":"i","tags":"` + long + `"}]`, func(s state) any { return s.report.Members }, []election.Member{{NodeName: "b", InstanceID: "i"}}},
		{`"members": [{"node_name":"b","instance_id":"i","unready":"` + long + long + `"}]`, func(s state) any { return s.report.Members }, []election.Member{{NodeName: "b", InstanceID: "i"}}},
		{`"lacks": {"": "x", "j": "no\nuser"}`, func(s state) any { return s.report.Lacks }, election.Lacks{"j": "no?user"}},
		{`"mutual_agreeing": "b"`, func(s state) any { return s.report.MutualAgreeing }, []string(nil)},
		{`"mutual_agreeing": ["b", "b", 3, "\u001b"]`, func(s state) any { return s.report.MutualAgreeing }, []string{"b"}},
		{`"quorate_vouched": ` + many, func(s state) any { return s.report.QuorateVouched }, []string(nil)},
		{`"ran_reboot_jobs": ["` + strings.Repeat("j", maxJobLen+1) + `", "k"]`, func(s state) any { return s.report.RanRebootJobs }, []string{"k"}},
		{`"stopping": "yes"`, func(s state) any { return s.report.Stopping }, false},
		{`"version": -1`, func(s state) any { return s.version }, uint64(0)},
		{`"job_summaries": []`, func(s state) any { return decodeSummaries(s.summaries) }, map[string]api.JobSummary(nil)},
		{`"job_summaries": {"a": 1, "b": {"running": "no", "scheduled_in": "soon", "last": {"outcome": "odd"}}}`, func(s state) any { return decodeSummaries(s.summaries) }, map[string]api.JobSummary{"b": {}}},
		{`"job_summaries": {"b": {"last": {"outcome": "lost"}}}`, func(s state) any { return decodeSummaries(s.summaries) }, map[string]api.JobSummary{"b": {Last: &api.LastSummary{Outcome: "lost"}}}},
		{`"job_summaries": {"b": {"scheduled_in": 1e999, "last": {"outcome": "success", "finished_at": 3, "duration": NaN}}}`, nil, nil},
	} {
		s, err := decodeState([]byte(`{"node_name": "b", `+test.field+`}`), maxStateBytes)
		if test.get == nil {
			if err == nil {
				t.Errorf("%.60s is no JSON and was read", test.field)
			}
			continue
		}
		if !assert.NoError(t, err, "decoding a state with %.60s", test.field) {
			continue
		}
		if got := test.get(s); !reflect.DeepEqual(got, test.want) {
			t.Errorf("%.60s: got %#v, want %#v", test.field, got, test.want)
		}
	}
	for _, bad := range []string{``, `null`, `[]`, `7`, `{`, `{}`, `{"node_name": 3}`, `{"node_name": ""}`, `{"node_name": "\u0007"}`,
		`{"node_name": "` + strings.Repeat(" ", maxStateBytes) + `"}`} {
		if _, err := decodeState([]byte(bad), maxStateBytes); err == nil {
			t.Errorf("%.60s was read", bad)
		}
	}
}

// A state that is too long goes without summaries, and says so.
func TestStateTooLong(t *testing.T) {
	jobs := make(map[string]api.JobSummary)
	for i := range maxSummaries {
		jobs[fmt.Sprintf("%s-%03d", strings.Repeat("j", maxJobLen-4), i)] = api.JobSummary{Last: &api.LastSummary{Outcome: "success", FinishedAt: api.NullString(strings.Repeat("9", maxFinishedLen))}}
	}
	w := wireReport(election.Report{NodeName: "a"})
	w.Summaries = validSummaries(jobs)
	data, err := w.encode()
	if err != nil {
		t.Fatal(err)
	}
	s, err := decodeState(data, maxStateBytes)
	require.NoError(t, err)
	assert.Len(t, decodeSummaries(s.summaries), maxSummaries, "summaries of the maximum size in a state of %d bytes", len(data))
	assert.False(t, s.truncated, "a state without members should not be truncated")
	w.Members = largestMembers(MaxPeers / 2)
	data, err = w.encode()
	if err != nil {
		t.Fatal(err)
	}
	s, err = decodeState(data, maxStateBytes)
	require.NoError(t, err)
	assert.Empty(t, s.summaries, "summaries in a state with many members")
	assert.True(t, s.truncated, "a state with many members should be truncated")
	assert.Len(t, s.report.Members, MaxPeers/2, "members in the truncated state")
	w.Members = largestMembers(maxSetLen)
	if _, err := w.encode(); err == nil {
		t.Error("more than may be sent was encoded")
	}
}

// largestMembers returns members whose names, tags and lists of jobs are as long as possible.
func largestMembers(count int) (members []wireMember) {
	for i := range count {
		members = append(members, wireMember{
			NodeName: fmt.Sprintf("%0*d", maxNameLen, i), InstanceID: NewInstanceID(), Tags: strings.Repeat("t", election.MaxTagsLength),
			Holder: math.MaxUint64, Agreed: true, Stopping: true, Impaired: true, NoSharedJobs: true,
			Unready: strings.Repeat("j", maxUnreadyLen), Truncated: true,
		})
	}
	return members
}

// Confined workers choose their names and their lists of jobs. A voter that could not send its state would lose its
// quorum.
func TestStateHasRoomForTheLargestCluster(t *testing.T) {
	w := wireReport(election.Report{NodeName: "a"})
	w.Members = largestMembers(1024)
	data, err := w.encode()
	require.NoError(t, err)

	s, err := decodeState(data, maxStateBytes)
	require.NoError(t, err)
	assert.Len(t, s.report.Members, 1024, "members")
	assert.Less(t, len(data), maxStreamBytes, "size of the state")
}

func TestCapSummaries(t *testing.T) {
	jobs := map[string]api.JobSummary{"": {}, "bad\n": {}, strings.Repeat("x", maxJobLen+1): {}, "good": {Enabled: true}}
	out, truncated := capSummaries(jobs)
	assert.Equal(t, map[string]api.JobSummary{"good": {Enabled: true}}, out, "summaries with valid names")
	assert.True(t, truncated, "dropping invalid names should count as truncation")
	many := make(map[string]api.JobSummary)
	for i := range maxSummaries + 1 {
		many[fmt.Sprintf("%04d", i)] = api.JobSummary{}
	}
	out, truncated = capSummaries(many)
	assert.Len(t, out, maxSummaries, "summaries of too many jobs")
	assert.NotContains(t, out, fmt.Sprintf("%04d", maxSummaries), "the last job by name should be dropped")
	assert.True(t, truncated, "dropping a job should count as truncation")
	bad := math.Inf(1)
	w := validSummaries(map[string]api.JobSummary{"x": {ScheduledIn: &bad, Last: &api.LastSummary{Outcome: "success", FinishedAt: "\x00", Duration: &bad}}, "y": {Last: &api.LastSummary{Outcome: "odd"}}})
	data, err := json.Marshal(w)
	require.NoError(t, err)
	assert.NotContains(t, string(data), "Inf", "encoded summaries")
	assert.Nil(t, w["y"].Last, "last run with an unknown outcome")
	assert.Empty(t, w["x"].Last.FinishedAt, "unprintable end time")
}

// Unknown values are sent as null, as released versions do.
func TestUnknownSummaryFieldsAreNull(t *testing.T) {
	data, err := json.Marshal(validSummaries(map[string]api.JobSummary{"job": {Last: &api.LastSummary{Outcome: "success"}}}))
	const want = `{"job":{"running":false,"enabled":false,"scheduled_in":null,"last":{"outcome":"success","finished_at":null,"duration":null,"exit_code":null}}}`
	if err != nil || string(data) != want {
		t.Errorf("got %s, %v", data, err)
	}
}

func TestStateWithManyLongOneShotsCanBeSent(t *testing.T) {
	for _, letter := range []string{"x", "<", "\U0001F600"} {
		r := election.Report{NodeName: "a", RebootHolders: make(map[string]string)}
		for _, f := range oneShotsOf(strings.Repeat(letter, maxJobLen-4), maxRanJobs+1) {
			r.RanRebootJobs = append(r.RanRebootJobs, f.Job)
			r.RebootHolders[f.Job] = NewInstanceID()
		}
		w := wireReport(r)
		_, err := w.encode()
		assert.NoError(t, err, "encoding job names made of %q", letter)
		assert.NotEmpty(t, w.RanRebootJobs, "jobs with names made of %q", letter)
		if letter == "x" {
			assert.Len(t, w.RanRebootJobs, maxRanJobs, "jobs with plain names")
		}
	}
}
