package resident

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestUnmodified(t *testing.T) {
	entry := func(addresses, mode, path string, private, swapped int) string {
		return fmt.Sprintf("%s %s 00000000 fe:00 17      %s\nRss:  64 kB\nAnonymous:  %d kB\nSwap:  %d kB\nSwapPss:  0 kB\nVmFlags: rd mr\n",
			addresses, mode, path, private, swapped)
	}
	const path = "/my bin/yacron2"
	smaps := entry("1000-2000", "r-xp", path, 0, 0) +
		entry("2000-3000", "r--p", path, 40, 0) + // relocated
		entry("3000-4000", "r--p", path, 0, 40) + // relocated and swapped out
		entry("4000-5000", "rw-p", path, 0, 0) +
		entry("5000-6000", "r--s", path+".db", 0, 0) +
		entry("6000-7000", "r--p", "", 0, 0) +
		entry("a000-f000", "r--p", path, 0, 0)
	if got, want := unmodified(smaps, path), []mapping{{0x1000, 0x2000}, {0xa000, 0xf000}}; !slices.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
}

// The test maps the executable again, because running code would undo the effect at once.
func TestTrimKeepsOnlyModifiedPages(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	file, err := os.Open("/proc/self/exe")
	check(err)
	defer file.Close()
	page := func(mode int) []byte {
		b, err := unix.Mmap(int(file.Fd()), 0, os.Getpagesize(), mode, unix.MAP_PRIVATE|unix.MAP_POPULATE)
		check(err)
		t.Cleanup(func() { check(unix.Munmap(b)) })
		return b
	}
	clean, modified := page(unix.PROT_READ), page(unix.PROT_READ|unix.PROT_WRITE)
	copy(modified, "mine")
	check(unix.Mprotect(modified, unix.PROT_READ))

	Trim()

	smaps, err := os.ReadFile("/proc/self/smaps")
	check(err)
	start := strings.TrimPrefix(fmt.Sprintf("%p", clean), "0x")
	if m := regexp.MustCompile(`(?s)` + start + `-.*?\nRss: +(\d+)`).FindStringSubmatch(string(smaps)); m == nil || m[1] != "0" {
		t.Errorf("the unmodified page is still resident: %q", m)
	}
	if string(clean[:4]) != "\x7fELF" || string(modified[:4]) != "mine" {
		t.Errorf("the pages begin with %q and %q", clean[:4], modified[:4])
	}
}
