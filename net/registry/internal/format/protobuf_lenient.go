package format

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Other registries do not link a Protobuf file, so they accept options that nothing declares, and
// fields with equal JSON names. Neither affects the wire format.

// validateOptions is the linker's validation, except that fields may have the same default JSON
// name. Kafka Connect generates such fields from columns like line_1 and line1.
func validateOptions(linked linker.Result, symbols *linker.Symbols) (first error) {
	report := func(err reporter.ErrorWithPos) error {
		if strings.Count(err.Error(), "default JSON name") != 2 {
			first = err
		}
		return first
	}
	// The result is an error also if report has ignored all problems.
	_ = linked.ValidateOptions(reporter.NewHandler(reporter.NewReporter(report, nil)), symbols)
	return first
}

// linkText links a parsed file. If that fails for one that a registry has already accepted, it links
// the file again without custom and invalid options.
func (c *protoCompiler) linkText(text string, parsed parser.Result, f *protoFile, deps linker.Files, symbols *linker.Symbols) (err error) {
	name := f.descriptor.GetName()
	f.File, err = link(parsed, deps, symbols)
	if err == nil || name == rootFileName && !c.lim.lenient {
		return err
	}
	parsed, err = c.parseText(name, text) // linking has modified the first result
	if err != nil {
		return err
	}
	unlinked := parsed.FileDescriptorProto()
	dropped := dropOptions(unlinked, func(o *descriptorpb.UninterpretedOption) bool {
		return slices.ContainsFunc(o.Name, (*descriptorpb.UninterpretedOption_NamePart).GetIsExtension)
	})
	c.symbols = linker.Symbols{} // the failed attempt has added the file's names
	linked, err := linker.Link(parser.ResultWithoutAST(unlinked), deps, new(linker.Symbols), reporter.NewHandler(nil))
	if err != nil {
		return err
	}
	if _, err := options.InterpretOptionsLenient(linked); err != nil {
		return err
	}
	dropped += dropOptions(unlinked, func(*descriptorpb.UninterpretedOption) bool { return true })
	f.File, f.descriptor, f.droppedOptions = linked, unlinked, dropped
	return nil
}

// dropOptions removes the matching uninterpreted options. It returns a description of them and of
// their declarations, which does not depend on the file's formatting.
func dropOptions(d *descriptorpb.FileDescriptorProto, matches func(*descriptorpb.UninterpretedOption) bool) string {
	var dropped []string
	_ = protorange.Range(d.ProtoReflect(), func(v protopath.Values) error { // it returns no error
		m, isMessage := v.Index(-1).Value.Interface().(protoreflect.Message)
		if !isMessage {
			return nil
		}
		field := m.Descriptor().Fields().ByName("uninterpreted_option")
		if field == nil || !m.Has(field) {
			return nil
		}
		list, kept := m.Mutable(field).List(), 0
		for i := range list.Len() {
			option := list.Get(i).Message().Interface().(*descriptorpb.UninterpretedOption)
			if matches(option) {
				dropped = append(dropped, describeOption(v.Values, option))
				continue
			}
			list.Set(kept, list.Get(i))
			kept++
		}
		list.Truncate(kept)
		return nil
	})
	slices.Sort(dropped)
	return strings.Join(dropped, "")
}

// optionSeparators removes the optional punctuation of a message literal, whose tokens the parser
// has joined with spaces.
var optionSeparators = strings.NewReplacer(" ,", "", " ;", "", " :", "")

func describeOption(path []protoreflect.Value, option *descriptorpb.UninterpretedOption) string {
	var names []string
	for _, value := range path {
		if m, isMessage := value.Interface().(protoreflect.Message); isMessage {
			if declaration, isNamed := m.Interface().(interface{ GetName() string }); isNamed {
				names = append(names, declaration.GetName())
			}
		}
	}
	if option.AggregateValue != nil {
		option.AggregateValue = new(optionSeparators.Replace(*option.AggregateValue))
	}
	return fmt.Sprintln(names, option)
}
