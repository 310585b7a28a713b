package testutil

import (
	"flag"
	"strconv"
)

// Parallel sets the default of -test.parallel, for packages whose tests mostly wait and need little
// CPU. TestMain calls it.
func Parallel(n int) {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if given {
		return
	}
	if err := flag.Set("test.parallel", strconv.Itoa(n)); err != nil {
		panic(err) // n is not positive
	}
}
