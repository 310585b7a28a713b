package config

import (
	"fmt"
	"testing"
)

// Names that a store would refuse do not load.
func TestNamesInStores(t *testing.T) {
	for _, c := range []struct {
		backend, key string
		good, bad    []string
	}{
		{"consul", "key", []string{"a/", "a//b", "./a/../b", "a b?#%ü"}, []string{"/a", ".", "a/..", "a\tb", "a\u00a0b"}},
		{"etcd", "electionName", []string{"/a/", "a//..", "a b?#%ü\t"}, nil},
		{"kubernetes", "leaseName", []string{"a.b-c", "1.2"}, []string{"", "a/", "..", "a..b", "a.-b", "a-.b", "a%2Fb"}},
	} {
		for i, name := range append(c.good, c.bad...) {
			text := fmt.Sprintf("cluster: {backend: %s, %[1]s: {%s: %q}}", c.backend, c.key, name)
			if cfg, ds := loadFiles(t, testHost{}, yamlFile(text)); (cfg != nil) != (i < len(c.good)) {
				t.Errorf("%s: loads: %t; %v", text, cfg != nil, ds)
			}
		}
	}
}
