// Package tree represents a configuration file as mappings, lists and scalars, whatever the file's language.
//
// A [Source] is the text of a file, and a [Pos] is a line and a column in it. The parsers turn a Source into a [Node],
// in which each key and each value has its position. Scalars stay text: the package does not know which keys exist, or
// what their types are.
package tree
