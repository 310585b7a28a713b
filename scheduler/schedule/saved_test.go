package schedule

import "testing"

func TestSavedScheduleIsRestored(t *testing.T) {
	var days DateSet
	if err := days.Add("*-12-24..*-01-02"); err != nil {
		t.Fatal(err)
	}
	for _, texts := range [][]string{{"@every 90s"}, {"@reboot"}, {"0 6 13 * fri"}, {"0 6 1-31 * mon"}, {"0 6 * * *", "*/5 * L * sat"}, {"30 2 * * * 2030"}} {
		for _, rule := range []DayMatch{DayMatchAnd, DayMatchOr} {
			var parts []*Schedule
			for _, text := range texts {
				part, err := Parse(text, rule)
				if err != nil {
					t.Fatal(err)
				}
				parts = append(parts, part)
			}
			plain, err := Union(parts...)
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range []*Schedule{plain, plain.Except(days.Dates())} {
				if got, err := s.Save().Restore(); err != nil || got.Canonical() != s.Canonical() {
					t.Errorf("%q with %s: %v, %v", texts, rule, got, err)
				}
			}
		}
	}
	for _, invalid := range []Saved{{}, {Text: "@daily", Except: "AAAA"}, {Text: "@daily", Except: "?"}} {
		if _, err := invalid.Restore(); err == nil {
			t.Errorf("%+v was restored", invalid)
		}
	}
}
