package report

import (
	"errors"
	"runtime"
	"slices"

	"github.com/nikolalohinski/gonja/v2/builtins"
	tags "github.com/nikolalohinski/gonja/v2/builtins/control_structures"
	"github.com/nikolalohinski/gonja/v2/exec"
	"github.com/nikolalohinski/gonja/v2/nodes"
	"github.com/nikolalohinski/gonja/v2/parser"
)

// maxFrames bounds the stack of a template, because Go cannot recover from an overflow. It allows about 300
// nested calls, like Jinja2.
const maxFrames = 5000

var errTooDeep = errors.New("a macro, block or recursive loop calls itself without end")

// depthCheck is the first statement of each body that can call itself.
type depthCheck struct{ *nodes.Wrapper }

// Execute implements exec.ControlStructure. It panics, because filters such as default would ignore an error.
func (depthCheck) Execute(*exec.Renderer, *nodes.ControlStructureBlock) error {
	if _, _, _, deep := runtime.Caller(maxFrames); deep {
		panic(errTooDeep)
	}
	return nil
}

func limitDepth(body *nodes.Wrapper) {
	check := &nodes.ControlStructureBlock{Location: body.Location, ControlStructure: depthCheck{body}}
	body.Nodes = slices.Insert(body.Nodes, 0, nodes.Node(check))
}

// limitedTags returns the engine's tags, with a depthCheck in macros and recursive loops.
func limitedTags() *exec.ControlStructureSet {
	set := exec.NewControlStructureSet(map[string]parser.ControlStructureParser{}).Update(builtins.ControlStructures)
	for _, name := range []string{"macro", "for"} {
		parse, _ := set.Get(name)
		_ = set.Replace(name, func(p, args *parser.Parser) (nodes.ControlStructure, error) { // it exists
			tag, err := parse(p, args)
			if macro, ok := tag.(*tags.MacroControlStructure); ok && err == nil {
				limitDepth(macro.Wrapper)
			} else if loop, ok := tag.(*tags.ForControlStructure); ok && err == nil && loop.Recursive {
				limitDepth(loop.BodyWrapper)
			}
			return tag, err
		})
	}
	return set
}
