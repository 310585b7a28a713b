// Command confdoc writes the generated pages of the manual: the configuration's keys from the schema of
// the loader, and the commands from their help. Run it with go generate.
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

//go:generate go run . ../../website

// pages has the function that returns the text of each generated file.
var pages = map[string]func() (string, error){"reference.md": keysPage, "command-reference.md": commandsPage}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: confdoc DIR")
		os.Exit(2)
	}
	for name, page := range pages {
		text, err := page()
		if err == nil {
			err = os.WriteFile(filepath.Join(os.Args[1], name), []byte(text), 0o644)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "confdoc:", err)
			os.Exit(1)
		}
	}
}
