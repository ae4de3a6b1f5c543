package format

import "slices"

// checkReads gives the verdicts of Apache Avro's SchemaCompatibility, which Confluent's registry
// calls. Logical types play no part in them.
func (s *avroSchema) checkReads(writer parsed, b *budget) []incompatibility {
	w := writer.(*avroSchema)
	c := avroChecker{budget: b, results: map[[2]*avroType][]incompatibility{}, triesAllBranches: mayBeAmbiguous(s, w)}
	found := c.check(s.root, w.root)
	return merge(found, c.ambiguity)
}

// mayBeAmbiguous reports whether the writer uses two of the names of one of the reader's fields.
func mayBeAmbiguous(reader, writer *avroSchema) bool {
	written := map[string]bool{}
	for _, f := range writer.fields {
		written[f.name] = true
	}
	return slices.ContainsFunc(reader.fields, func(f *avroField) bool {
		names := append(slices.Clip(f.aliases), f.name)
		return len(slices.DeleteFunc(names, func(name string) bool { return !written[name] })) > 1
	})
}

type avroChecker struct {
	*budget
	// results has the compared pairs of named types. A pair that is still being compared has a nil
	// entry, so recursive types are compatible unless something else differs.
	results map[[2]*avroType][]incompatibility

	// Apache Avro fails the whole check if a reader's field matches two fields of a writer, even while
	// it tries an unrelated branch of a union. Such branches matter for nothing else.
	ambiguity        []incompatibility
	triesAllBranches bool
}

// avroPromotions lists the other writer types that each reader type accepts.
var avroPromotions = map[string][]string{
	"long":   {"int"},
	"float":  {"int", "long"},
	"double": {"int", "long", "float"},
	"bytes":  {"string"},
	"string": {"bytes"},
}

func (c *avroChecker) check(reader, writer *avroType) (found []incompatibility) {
	defer c.leave()
	switch {
	case !c.enter():
		return nil
	case writer.kind == "union":
		for _, branch := range writer.branches {
			found = merge(found, c.check(reader, branch))
		}
		return found
	case reader.kind == "union":
		return c.checkUnion(reader, writer)
	case !kindsMatch(reader, writer):
		return incompatible("TYPE_MISMATCH", "", "reader type %s cannot read writer type %s", reader.label(), writer.label())
	case reader.element != nil:
		return c.check(reader.element, writer.element)
	case !reader.isNamed():
		return nil
	}
	pair := [2]*avroType{reader, writer}
	if _, seen := c.results[pair]; !seen {
		c.results[pair] = nil
		c.results[pair] = c.checkNamed(reader, writer)
	}
	return c.results[pair]
}

func kindsMatch(reader, writer *avroType) bool {
	return reader.kind == writer.kind || slices.Contains(avroPromotions[reader.kind], writer.kind)
}

// namesMatch ignores namespaces, except in aliases. Unnamed types always match.
func (c *avroChecker) namesMatch(reader, writer *avroType) bool {
	return reader.name.short == writer.name.short || c.spend(len(reader.aliases)) && slices.Contains(reader.aliases, writer.name)
}

func (c *avroChecker) checkUnion(reader, writer *avroType) []incompatibility {
	var closest []incompatibility
	for _, branch := range reader.branches {
		if !c.spend(1) {
			return nil
		}
		if !kindsMatch(branch, writer) {
			continue
		}
		if c.namesMatch(branch, writer) {
			if closest = c.check(branch, writer); closest == nil {
				return nil
			}
		} else if c.triesAllBranches {
			c.check(branch, writer)
		}
	}
	return merge(incompatible("MISSING_UNION_BRANCH", "", "no branch of the reader's union can read writer type %s",
		writer.label()), closest)
}

func (c *avroChecker) checkNamed(reader, writer *avroType) (found []incompatibility) {
	where := reader.name.String()
	if !c.namesMatch(reader, writer) {
		found = incompatible("NAME_MISMATCH", where, "the writer's name %s is neither the reader's name nor an alias",
			writer.name)
	}
	if reader.size != writer.size {
		found = merge(found, incompatible("FIXED_SIZE_MISMATCH", where, "the reader has %d bytes, and the writer has %d",
			reader.size, writer.size))
	}
	if reader.kind == "enum" && reader.enumDefault == nil && c.spend(len(reader.symbols)+len(writer.symbols)) {
		known := setOf(reader.symbols)
		missing := slices.DeleteFunc(slices.Clone(writer.symbols), func(s string) bool { return known[s] })
		if len(missing) > 0 {
			found = merge(found, incompatible("MISSING_ENUM_SYMBOLS", where,
				"the reader has no default, and lacks the writer's symbols %v", missing))
		}
	}
	for _, field := range reader.fields {
		if !c.spend(1 + len(field.aliases)) {
			return nil
		}
		for _, f := range c.checkField(field, writer) {
			if f.where == "" {
				f.where = where + "." + field.name
			}
			found = merge(found, []incompatibility{f})
		}
	}
	return found
}

func (c *avroChecker) checkField(field *avroField, writer *avroType) []incompatibility {
	match := writer.fieldByName[field.name]
	for _, alias := range field.aliases {
		if aliased := writer.fieldByName[alias]; aliased != nil {
			if match != nil {
				c.ambiguity = incompatible("AMBIGUOUS_FIELD_ALIAS", "", "the reader's field %q matches both %q and %q of %s",
					field.name, match.name, aliased.name, writer.name)
				return nil
			}
			match = aliased
		}
	}
	if match != nil {
		return c.check(field.typ, match.typ)
	}
	if field.hasDefault {
		return nil
	}
	return incompatible("READER_FIELD_MISSING_DEFAULT_VALUE", "", "the writer lacks the field, and the reader has no default")
}
