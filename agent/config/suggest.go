package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/agext/levenshtein"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// maxComparisons limits the names that suggest compares in one load, because many unknown names
// would take quadratic time.
const maxComparisons = 1_000_000

// suggest is diag.DidYouMean for names that the configuration defines.
func suggest[V any](out *collector, word string, names map[string]V, fallback string) string {
	if out.compared >= maxComparisons {
		return fallback
	}
	out.compared += len(names)
	return diag.DidYouMean(word, slices.Sorted(maps.Keys(names)), fallback)
}

// keyPaths returns the paths of all keys of the schema that have this name, for a key that
// was written at the wrong place.
func keyPaths(name string, d tree.Dialect) []string {
	var found []string
	fileKeys.visit(d, "", func(path string, k *field) {
		if k.spelled(d) == name {
			found = append(found, path+name)
		}
	})
	return found
}

// nearestKey is nearest for the keys of the schema, but accepts only a typing error, the first words of a key, or a key
// with a unit. A user who follows a wrong hint gets a valid file that does something else.
func nearestKey(word string, keys []string) string {
	plain := diag.PlainWord(word)
	return diag.Nearest(word, slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		p := diag.PlainWord(key)
		return !isTypo(plain, p) && !strings.HasPrefix(tree.SnakeCase(key), tree.SnakeCase(word)+"_") && plain != p+"seconds"
	}))
}

// isTypo reports whether word differs from key by one letter or by two swapped letters. A long key may differ by two letters.
func isTypo(word, key string) bool {
	const longKey = 9
	if len(word) > len(key)+2 {
		return false
	}
	sorted := func(s string) []byte { return slices.Sorted(slices.Values([]byte(s))) }
	distance := levenshtein.Distance(word, key, nil)
	return distance <= 1 || distance == 2 && (len(key) >= longKey || slices.Equal(sorted(word), sorted(key)))
}

// placesForJob keeps the results of keyPaths that a key of a job can have meant. A single word such as url or for has too
// many meanings, unless it names a section, a field of the schedule or a top-level key.
func placesForJob(name string, places []string) []string {
	isDistinctive := strings.Contains(tree.SnakeCase(name), "_") || slices.Contains(scheduleFields, name) ||
		name == "retry" || name == reportKeys.name || reportKeys.key(name) != nil
	return slices.DeleteFunc(places, func(place string) bool {
		section, _, nested := strings.Cut(place, ".")
		return nested && (!isDistinctive || section != "jobs" && section != "defaults")
	})
}
