package config

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/scheduler/schedule"
)

func TestExceptInJobSetID(t *testing.T) {
	id := func(except, file string) string {
		return mustLoad(t, testHost{}, yamlFile(oneJob(plainJob+", except: "+except)), goldenFile{"days", file}).JobSetID
	}
	want := id("[2030-12-25, 2030-12-24]", "")
	if id("days", "# closed\n2030-12-24..2030-12-25") != want || id("[]", "") != idOf(t, oneJob(plainJob)) {
		t.Error("the same dates have different IDs")
	}
	if id("days", "2030-12-24") == want {
		t.Error("different dates have the same ID")
	}
}

func TestExceptLimits(t *testing.T) {
	var files []string
	for i := range maxExceptFiles + 1 {
		files = append(files, strings.Repeat("x", i+1))
	}
	for want, except := range map[string]string{
		"1 MiB":            "large",
		"10000 entries":    strings.Repeat("2030-01-01,", maxExceptEntries+1),
		"100 except files": strings.Join(files, ","),
	} {
		_, ds := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", except: ["+except+"]")), goldenFile{"large", strings.Repeat("\n", schedule.MaxDateFile+1)})
		if !strings.Contains(ds.Errors().Error(), want) {
			t.Errorf("no error with %q: %v", want, ds)
		}
	}
}

func TestScheduleLists(t *testing.T) {
	id := func(s string) string { return idOf(t, oneJob("name: a, command: x, schedule: "+s)) }
	for a, b := range map[string]string{
		"['@daily', '0 0 * * *']":           "'@daily'",
		"['@weekly', {minute: 0, hour: 6}]": "['0 6 * * *', '@weekly']",
		"['H 6 * * *', '@weekly']":          "['" + ResolveHashed("H 6 * * *", "a") + "', '@weekly']",
		"'H(5-5),H(35-35),50 6 * * *'":      "'5,35,50 6 * * *'",
	} {
		if id(a) != id(b) {
			t.Errorf("%s differs from %s", a, b)
		}
	}
	job := mustLoad(t, testHost{}, yamlFile(oneJob("name: a, command: x, schedule: ['0 6 * * *', '@weekly']"))).Jobs[0]
	if tried, ds := Try([]Given{{"schedule", job.ScheduleText}}, testHost{}); tried == nil || tried.Schedule.Canonical() != job.Schedule.Canonical() {
		t.Errorf("%q cannot be tried: %v", job.ScheduleText, ds)
	}
}
