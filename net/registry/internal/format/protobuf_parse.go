package format

import (
	"cmp"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

type protoSchema struct {
	mapEntries
	file                           protoreflect.FileDescriptor
	types                          *dynamicpb.Types // of file and its transitive imports
	imports                        *protoregistry.Files
	stored, normalized, serialized string

	// droppedOptions describes the options that only the submitted text has.
	submitted, droppedOptions string
}

func (s *protoSchema) text(normalize bool) string {
	if normalize {
		return s.normalized
	}
	return s.stored
}

// rootFileName replaces the file's own name, which text does not have. Confluent uses the same one.
const rootFileName = "default"

// parseProtobuf compiles the schema, prints it, and compiles the printed text. All that follows
// derives from that text, so a schema behaves the same however it was submitted.
func parseProtobuf(src *Source, refs []Reference, lim limits) (*protoSchema, error) {
	c := protoCompiler{lim: lim, texts: map[string]string{}, imported: map[string]*protoFile{}}
	for _, ref := range slices.Concat(refs, src.References) { // a direct reference wins
		c.texts[ref.Name] = ref.Source.Text
	}
	submitted, err := c.compile(rootFileName, src.Text, new(linker.Symbols))
	if err != nil {
		return nil, err
	}
	s := &protoSchema{imports: &c.files, types: dynamicpb.NewTypes(&c.files), submitted: src.Text, droppedOptions: submitted.droppedOptions}
	if s.stored, err = printProto(submitted.descriptor, &c.files, false); err != nil {
		return nil, err
	}
	if len(s.stored) > lim.bytes {
		return nil, tooLargef("the formatted schema has %d bytes, limit %d", len(s.stored), lim.bytes)
	}
	printed, err := c.compile(rootFileName, s.stored, new(linker.Symbols))
	if err != nil {
		return nil, err
	}
	if s.normalized, err = printProto(printed.descriptor, &c.files, true); err != nil {
		return nil, err
	}
	serialized, err := proto.MarshalOptions{Deterministic: true}.Marshal(printed.descriptor)
	if err = cmp.Or(err, c.files.RegisterFile(printed.File)); err != nil {
		return nil, invalidf("%v", err)
	}
	s.file, s.serialized = printed.File, base64.StdEncoding.EncodeToString(serialized)
	return s, c.keepDeclaredEntries(s, submitted.descriptor)
}

// protoCompiler compiles one schema and its imports. It calls protocompile's phases directly, which
// needs no goroutines and no resolver that could open files.
type protoCompiler struct {
	lim      limits
	texts    map[string]string     // of the references, by import path
	imported map[string]*protoFile // nil while the file is being compiled
	files    protoregistry.Files   // the same files
	symbols  linker.Symbols        // of the same files
	work     int                   // an estimate for all files, in lookups of a name in one file

	declaredEntries map[*descriptorpb.DescriptorProto]bool
}

type protoFile struct {
	linker.File
	descriptor *descriptorpb.FileDescriptorProto // nil for a well-known file
	// visible counts the files that a name lookup in this one visits: itself, and its public imports
	// once for every path to them.
	visible int

	droppedOptions string // see dropOptions
}

// workPerDeclaration is the cost of a declaration besides looking up its type in the visible files.
const workPerDeclaration = 100

func (c *protoCompiler) load(path string) (*protoFile, error) {
	if f, seen := c.imported[path]; f != nil {
		return f, nil
	} else if seen || path == rootFileName {
		return nil, invalidf("import %q is circular", path)
	}
	c.imported[path] = nil
	f, err := c.compileImport(path)
	if err != nil {
		return nil, err
	}
	if err := c.files.RegisterFile(f.File); err != nil {
		return nil, invalidf("%v", err)
	}
	c.imported[path] = f
	return f, nil
}

func (c *protoCompiler) compileImport(path string) (*protoFile, error) {
	// A reference cannot replace most well-known files: options and the JSON mapping rely on them.
	if known := wellKnownFile(path); known != nil && (c.texts[path] == "" || !isReplaceable(path)) {
		var deps linker.Files
		for i := range known.Imports().Len() {
			dep, err := c.load(known.Imports().Get(i).Path())
			if err != nil {
				return nil, err
			}
			deps = append(deps, dep.File)
		}
		file, err := linker.NewFile(known, deps)
		return &protoFile{File: file, visible: 1}, err
	}
	text, ok := c.texts[path]
	if !ok {
		if text, ok = bundledFiles[path]; !ok {
			return nil, invalidf("import %q is not among the references", path)
		}
	}
	return c.compile(path, text, &c.symbols)
}

// compile compiles a .proto text or a base64 descriptor, after its imports.
func (c *protoCompiler) compile(name, text string, symbols *linker.Symbols) (*protoFile, error) {
	f := &protoFile{descriptor: &descriptorpb.FileDescriptorProto{}, visible: 1}
	var parsed parser.Result
	// Any declaration contains a character that base64 does not have.
	binary, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		if parsed, err = c.parseText(name, text); err != nil {
			return nil, err
		}
		f.descriptor = parsed.FileDescriptorProto()
	} else if err := c.unmarshal(name, binary, nil, f); err != nil {
		return nil, err
	}

	declarations, err := countDeclarations(f.descriptor, c.lim)
	if err != nil {
		return nil, err
	}

	var deps linker.Files
	visible := 1
	for i, path := range f.descriptor.Dependency {
		dep, err := c.load(path)
		if err != nil {
			return nil, err
		}
		deps = append(deps, dep.File)
		visible += dep.visible
		if slices.Contains(f.descriptor.PublicDependency, int32(i)) {
			f.visible += dep.visible
		}
		if visible > 10*c.lim.references {
			return nil, tooLargef("%s: too many imports, counting each path of public imports", name)
		}
	}
	if c.work += declarations * (workPerDeclaration + visible); c.work > 5*c.lim.elements*workPerDeclaration {
		return nil, tooLargef("the schema and its imports have too many declarations")
	}

	if parsed != nil {
		err = c.linkText(text, parsed, f, deps, symbols)
	} else {
		err = c.linkDescriptor(name, binary, f, deps)
	}
	if err != nil {
		return nil, invalidf("%v", err)
	}
	return f, nil
}

func (c *protoCompiler) parseText(name, text string) (parser.Result, error) {
	if err := checkProtoText(text, c.lim); err != nil {
		return nil, err
	}
	handler := reporter.NewHandler(nil)
	file, err := parser.Parse(name, strings.NewReader(text), handler)
	if err != nil {
		return nil, invalidf("%v", err)
	}
	parsed, err := parser.ResultFromAST(file, true, handler)
	repaired := false
	if err != nil && strings.Contains(err.Error(), "map_entry") {
		// Java's serializer declares the entry types of maps, which protoc does not allow in text. This
		// skips the validation, which the printed text gets instead.
		if parsed, err = parser.ResultFromAST(file, false, reporter.NewHandler(nil)); err == nil {
			c.noteDeclaredEntries(parsed.FileDescriptorProto().MessageType, false)
			interpretMapEntries(parsed.FileDescriptorProto().MessageType)
			repaired = true
		}
	}
	if err != nil && strings.Contains(err.Error(), "nesting depth") { // protoc's limit, 31 messages
		return nil, tooLargef("%v", err)
	}
	if err != nil {
		return nil, invalidf("%v", err)
	}
	d := parsed.FileDescriptorProto()
	// Confluent's tools use its options without importing their file.
	if strings.Contains(text, "_meta") && !slices.Contains(d.Dependency, confluentMeta) && name != confluentMeta &&
		usesConfluentOptions(d) {
		d.Dependency, repaired = append(d.Dependency, confluentMeta), true
	}
	if repaired {
		return parser.ResultWithoutAST(d), nil
	}
	return parsed, nil
}

// interpretMapEntries applies each explicit "option map_entry = true".
func interpretMapEntries(messages []*descriptorpb.DescriptorProto) {
	for _, m := range messages {
		interpretMapEntries(m.NestedType)
		if m.Options == nil {
			continue
		}
		m.Options.UninterpretedOption = slices.DeleteFunc(m.Options.UninterpretedOption,
			func(o *descriptorpb.UninterpretedOption) bool {
				if len(o.Name) != 1 || o.Name[0].GetNamePart() != "map_entry" || o.Name[0].GetIsExtension() {
					return false
				}
				if o.GetIdentifierValue() == "true" {
					m.Options.MapEntry = new(true)
				}
				return true
			})
	}
}

func usesConfluentOptions(d *descriptorpb.FileDescriptorProto) bool {
	return anyMessage(d, func(m protoreflect.Message) bool {
		part, _ := m.Interface().(*descriptorpb.UninterpretedOption_NamePart)
		name := strings.TrimPrefix(part.GetNamePart(), ".")
		return strings.HasPrefix(name, "confluent.") && strings.HasSuffix(name, "_meta")
	})
}

// anyMessage reports whether match holds for root or a message inside it.
func anyMessage(root proto.Message, match func(protoreflect.Message) bool) (found bool) {
	// An empty resolver keeps the values of Any fields opaque.
	_ = protorange.Options{Resolver: new(protoregistry.Types)}.Range(root.ProtoReflect(), func(v protopath.Values) error {
		if m, ok := v.Index(-1).Value.Interface().(protoreflect.Message); ok && match(m) {
			found = true
			return protorange.Terminate
		}
		return nil
	}, nil)
	return found
}

func link(parsed parser.Result, deps linker.Files, symbols *linker.Symbols) (linker.File, error) {
	handler := reporter.NewHandler(nil)
	linked, err := linker.Link(parsed, deps, symbols, handler)
	if err != nil {
		return nil, err
	}
	if _, err := options.InterpretOptions(linked, handler); err != nil {
		return nil, err
	}
	if err := validateOptions(linked, symbols); err != nil {
		return nil, err
	}
	linked.RemoveAST()
	return linked, handler.Error()
}

// unmarshal fills f.descriptor. Custom options stay unknown fields unless resolver has them.
func (c *protoCompiler) unmarshal(name string, binary []byte, resolver linker.Resolver, f *protoFile) error {
	if len(binary) == 0 {
		return invalidf("%s: the schema is empty", name)
	}
	err := proto.UnmarshalOptions{RecursionLimit: c.lim.depth, Resolver: resolver}.Unmarshal(binary, f.descriptor)
	if err != nil && strings.Contains(err.Error(), "recursion depth") {
		return c.lim.tooDeep()
	}
	if err != nil {
		return invalidf("%s: neither a .proto file nor a base64 FileDescriptorProto", name)
	}
	f.descriptor.Name, f.descriptor.SourceCodeInfo = &name, nil
	c.noteDeclaredEntries(f.descriptor.MessageType, true)
	return nil
}

func (c *protoCompiler) linkDescriptor(name string, binary []byte, f *protoFile, deps linker.Files) error {
	file, err := protodesc.NewFile(f.descriptor, &c.files)
	if err != nil {
		return err
	}
	if f.File, err = linker.NewFile(file, deps); err != nil {
		return err
	}
	if err := c.unmarshal(name, binary, linker.ResolverFromFile(f.File), f); err != nil {
		return err
	}
	// Text cannot express unknown fields, so the stored schema would lose them.
	hasUnknown := func(m protoreflect.Message) bool { return len(m.GetUnknown()) > 0 }
	if name == rootFileName && !c.lim.lenient && anyMessage(f.descriptor, hasUnknown) {
		return errors.New("the descriptor has unknown fields, or options that no import declares")
	}
	return nil
}
