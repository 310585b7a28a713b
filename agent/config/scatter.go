package config

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"
)

// scatteredField is H, H(10-29) or H/15.
var scatteredField = lazyRegexp(`^H(?:\((\d+)-(\d+)\))?(?:/(\d+))?$`)

// scattered replaces each H in a schedule by a value derived from a hash of the job name, so all nodes
// get the same result.
func scattered(text, job string) string {
	if job == "" || !strings.Contains(text, "H") {
		return text
	}
	fields := strings.Fields(text)
	ranges := [][2]uint64{{0, 59}, {0, 59}, {0, 23}, {1, 28}, {1, 12}, {0, 6}, {1970, 2099}}
	if len(fields) < 5 || len(fields) > len(ranges) {
		return text
	}
	if len(fields) < len(ranges) {
		ranges = ranges[1:] // the line begins with minutes
	}
	for i, field := range fields {
		h := fnv.New32a()
		_, _ = h.Write([]byte(job + "\x00" + strconv.Itoa(i-len(fields)))) // never fails
		elements := strings.Split(field, ",")
		for k, element := range elements {
			elements[k] = scatteredElement(element, ranges[i][0], ranges[i][1], uint64(h.Sum32()))
		}
		fields[i] = strings.Join(elements, ",")
	}
	return strings.Join(fields, " ")
}

// scatteredElement replaces H in one element of a field with the values first to last. An
// invalid element stays as it is, for the parser to report.
func scatteredElement(element string, first, last, hash uint64) string {
	parts := scatteredField().FindStringSubmatch(element)
	if parts == nil {
		return element
	}
	if parts[1] != "" {
		low, _ := strconv.ParseUint(parts[1], 10, 16)
		high, _ := strconv.ParseUint(parts[2], 10, 16)
		if low < first || high > last || low > high {
			return element
		}
		first, last = low, high
	}
	if parts[3] == "" {
		return strconv.FormatUint(first+hash%(last-first+1), 10)
	}
	step, _ := strconv.ParseUint(parts[3], 10, 16)
	if step == 0 || step > last-first {
		return element
	}
	return fmt.Sprintf("%d-%d/%d", first+hash%step, last, step)
}
