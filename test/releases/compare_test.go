//go:build linux

package releases

import (
	"fmt"
	"maps"
	"slices"
)

// losses describes each part of an earlier answer that a later answer lacks, or has with a different value. The later
// answer may have more fields and more elements, in any order. Fields for which ignore returns true are not compared.
func losses(path string, earlier, later any, ignore func(field string) bool) (found []string) {
	switch earlier := earlier.(type) {
	case map[string]any:
		fields, _ := later.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(earlier)) {
			if !ignore(name) {
				found = append(found, losses(path+" "+name, earlier[name], fields[name], ignore)...)
			}
		}
	case []any:
		elements, _ := later.([]any)
		elements = slices.Clone(elements)
		for i, element := range earlier {
			fewest := []string{fmt.Sprintf("%s lacks %v", path, element)}
			for j, candidate := range elements {
				if lost := losses(fmt.Sprintf("%s[%d]", path, i), element, candidate, ignore); j == 0 || len(lost) < len(fewest) {
					fewest = lost
				}
				if len(fewest) == 0 {
					elements = slices.Delete(elements, j, j+1)
					break
				}
			}
			found = append(found, fewest...)
		}
	default:
		if earlier != later {
			found = append(found, fmt.Sprintf("%s was %#v, and is now %#v", path, earlier, later))
		}
	}
	return found
}
