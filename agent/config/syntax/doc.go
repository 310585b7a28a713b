// Package syntax parses YAML and HCL files into the nodes of package tree.
//
// [ParseYAML] and [ParseHCL] report syntax errors with hints, and refuse files that would take too much time or memory.
// Neither checks a file against the schema. However, the structure of an HCL file depends on the schema, so the caller
// of ParseHCL describes the keys with an [HCLKey].
package syntax
