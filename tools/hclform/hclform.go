// Package hclform writes a YAML configuration as HCL, so that the manual needs each example only once. Start
// with [FromYAML].
package hclform

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"go.yaml.in/yaml/v4"

	"github.com/yacron2/yacron2/agent/config"
)

// FromYAML returns the HCL form of a configuration file. Comments are kept. In comments and in
// include, the names of YAML files become those of HCL files. Unknown keys are errors, but values
// are not validated.
func FromYAML(text string) (string, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return "", err
	}
	if len(doc.Content) != 1 || doc.Content[0].Kind != yaml.MappingNode {
		return "", errors.New("a configuration is a mapping")
	}
	var w writer
	w.comment(doc.HeadComment)
	w.body(doc.Content[0], config.SchemaWithShortKeys(), "")
	return string(hclwrite.Format([]byte(w.String()))), w.err
}

// Name returns text with the names of YAML files changed to those of their HCL forms.
func Name(text string) string { return strings.ReplaceAll(text, ".yaml", ".hcl") }

type writer struct {
	strings.Builder
	depth int // of blocks; hclwrite indents everything but heredocs
	err   error
}

func (w *writer) line(code, comment string) {
	w.WriteString(strings.TrimSpace(code+" "+comment) + "\n")
}

func (w *writer) comment(text string) {
	if text != "" {
		w.line("", Name(text))
	}
}

// body writes the entries of a mapping, except the one that is the label of its block.
func (w *writer) body(mapping *yaml.Node, keys []config.Key, label string) {
	for entry := range slices.Chunk(mapping.Content, 2) {
		name, value := entry[0], entry[1]
		w.comment(name.HeadComment)
		i := slices.IndexFunc(keys, func(k config.Key) bool { return k.Name == name.Value })
		switch {
		case i < 0:
			w.err = errors.Join(w.err, fmt.Errorf("line %d: unknown key %q", name.Line, name.Value))
		case name.Value != label:
			w.entry(keys[i], value, name.LineComment+value.LineComment)
		}
	}
}

func (w *writer) entry(k config.Key, value *yaml.Node, comment string) {
	notMapping := func(n *yaml.Node) bool { return n.Kind != yaml.MappingNode }
	mappings := value.Kind == yaml.SequenceNode && len(value.Content) > 0 && !slices.ContainsFunc(value.Content, notMapping)
	switch {
	case k.Pairs && mappings:
		w.line(k.HCL+" = {", comment)
		for _, pair := range value.Content {
			w.variable(child(pair, "key").Value, pair, pair.LineComment)
		}
		w.line("}", "")
	case k.Pairs && value.Kind == yaml.MappingNode:
		w.line(k.HCL+" = {", comment)
		for pair := range slices.Chunk(value.Content, 2) {
			w.variable(pair[0].Value, pair[1], pair[0].LineComment+pair[1].LineComment)
		}
		w.line("}", "")
	case k.FreeNames && value.Kind == yaml.MappingNode:
		w.line(k.HCL+" = "+freeObject(value, k.Keys), comment)
	case k.Type == "secret", k.IsURL && (value.Kind != yaml.MappingNode || hasSource(value)):
		w.line(k.HCL+" = "+secret(value), comment)
	case k.Label != "" && value.Kind == yaml.MappingNode:
		w.comment(comment)
		for pair := range slices.Chunk(value.Content, 2) {
			w.comment(pair[0].HeadComment)
			labeled := *pair[1]
			labeled.Content = append([]*yaml.Node{{Value: k.Label}, pair[0]}, labeled.Content...)
			w.block(k, &labeled, pair[0].LineComment+pair[1].LineComment)
		}
	case k.Block != "" && len(k.Keys) > 0 && value.Kind == yaml.MappingNode:
		w.block(k, value, comment)
	case k.Block != "" && k.Block != k.HCL && mappings:
		w.comment(comment)
		for _, item := range value.Content {
			w.comment(item.HeadComment)
			w.block(k, item, item.LineComment)
		}
	case value.Kind == yaml.ScalarNode && strings.HasSuffix(value.Value, "\n") && !strings.HasPrefix(value.Value, " "):
		w.comment(comment)
		w.heredoc(k.HCL, value.Value)
	case k.Name == "include":
		w.line(k.HCL+" = "+Name(expression(value, nil)), comment)
	default:
		w.line(k.HCL+" = "+expression(value, k.Keys), comment)
	}
}

// variable writes one entry of environment. The value is a text, or a mapping with the source of the text.
func (w *writer) variable(name string, value *yaml.Node, comment string) {
	source := quoted(value.Value)
	if value.Kind == yaml.MappingNode {
		source = secret(value)
	}
	options := ""
	if fallback := child(value, "default"); fallback.Kind == yaml.ScalarNode {
		options += ", default = " + quoted(fallback.Value)
	}
	if flag := child(value, "secret"); flag.Value != "" {
		options += ", secret = " + expression(flag, nil)
	}
	if options != "" {
		source = "{ value = " + source + options + " }"
	}
	w.line(objectKey(name)+" = "+source, comment)
}

func (w *writer) block(k config.Key, mapping *yaml.Node, comment string) {
	head := k.Block
	if k.Label != "" {
		head += " " + quoted(child(mapping, k.Label).Value)
	}
	if k.Label != "" && len(mapping.Content) == 2 {
		w.line(head+" {}", comment)
		return
	}
	w.line(head+" {", comment)
	w.depth++
	w.body(mapping, k.Keys, k.Label)
	w.depth--
	w.line("}", "")
}

func (w *writer) heredoc(name, text string) {
	indent := strings.Repeat("  ", w.depth)
	w.line(name+" = <<-EOT", "")
	for line := range strings.Lines(templates.Replace(text)) {
		if line != "\n" {
			w.WriteString(indent + "  ")
		}
		w.WriteString(line)
	}
	w.WriteString(indent + "EOT\n")
}

// child returns the value of a key of a mapping, or an empty node.
func child(mapping *yaml.Node, key string) *yaml.Node {
	for entry := range slices.Chunk(mapping.Content, 2) {
		if entry[0].Value == key {
			return entry[len(entry)-1]
		}
	}
	return &yaml.Node{}
}

// hasSource reports whether a mapping is a secret.
func hasSource(mapping *yaml.Node) bool {
	return slices.ContainsFunc([]string{"value", "fromFile", "fromEnvVar"}, func(key string) bool { return child(mapping, key).Kind != 0 })
}

// secret returns the expression for a mapping with fromFile, fromEnvVar or value, for a plain URL, or for a list of these.
func secret(n *yaml.Node) string {
	switch n.Kind {
	case yaml.ScalarNode:
		return quoted(n.Value)
	case yaml.SequenceNode:
		var parts []string
		for _, item := range n.Content {
			parts = append(parts, secret(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	if path := child(n, "fromFile").Value; path != "" {
		return "file(" + quoted(path) + ")"
	}
	if name := child(n, "fromEnvVar").Value; name != "" {
		return "env(" + quoted(name) + ")"
	}
	return quoted(child(n, "value").Value)
}

var literal = regexp.MustCompile(`^(true|false|-?(0|[1-9]\d*)(\.\d+)?)$`)

// expression returns a value on one line. Names that are not among keys stay as they are.
func expression(n *yaml.Node, keys []config.Key) string {
	var parts []string
	switch {
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			parts = append(parts, expression(item, keys))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case n.Kind == yaml.MappingNode:
		for entry := range slices.Chunk(n.Content, 2) {
			k := config.Key{HCL: objectKey(entry[0].Value)}
			if i := slices.IndexFunc(keys, func(k config.Key) bool { return k.Name == entry[0].Value }); i >= 0 {
				k = keys[i]
			}
			parts = append(parts, k.HCL+" = "+expression(entry[1], k.Keys))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case n.Style == 0 && literal.MatchString(n.Value):
		return n.Value
	}
	return quoted(n.Value)
}

// freeObject is expression for a mapping whose names the user chooses. keys are those of its values.
func freeObject(mapping *yaml.Node, keys []config.Key) string {
	var parts []string
	for entry := range slices.Chunk(mapping.Content, 2) {
		parts = append(parts, objectKey(entry[0].Value)+" = "+expression(entry[1], keys))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func objectKey(name string) string {
	if hclsyntax.ValidIdentifier(name) {
		return name
	}
	return quoted(name)
}

// templates escapes what HCL would read as a template.
var templates = strings.NewReplacer("${", "$${", "%{", "%%{")

func quoted(text string) string { return strconv.Quote(templates.Replace(text)) }
