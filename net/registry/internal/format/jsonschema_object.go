package format

import (
	"maps"
	"slices"
)

// This file compares the keywords that apply to objects.

// property returns the schemas that n applies to the value of the named property.
func (c *jsonChecker) property(n *jsonNode, name string, isReader bool) (schemas []*jsonNode) {
	if declared := n.properties[name]; declared != nil {
		schemas = append(schemas, declared)
	}
	for _, p := range n.patterns {
		if p.matches(name, c.budget) {
			schemas = append(schemas, p.schema)
		}
	}
	if other := c.otherProperties(n, isReader); schemas == nil && other != nil && (other == n.additional || !c.evaluates(n, name)) {
		schemas = append(schemas, other)
	}
	return schemas
}

// evaluates reports whether a subschema that always applies with n covers the named property.
func (c *jsonChecker) evaluates(n *jsonNode, name string) bool {
	return slices.ContainsFunc(n.allOf, func(part *jsonNode) bool {
		return !c.spend(1) || part.properties[name] != nil || part.additional != nil || part.unevaluated != nil ||
			slices.ContainsFunc(part.patterns, func(p patternProperty) bool { return p.matches(name, c.budget) }) ||
			c.evaluates(part, name)
	})
}

// otherProperties returns the schema of the properties that n does not declare. If it depends on the
// document which properties are unevaluated, that keyword counts for a reader, but not for a writer.
func (c *jsonChecker) otherProperties(n *jsonNode, isReader bool) *jsonNode {
	if n.additional == nil && n.unevaluated != nil && (isReader || c.evaluatesOnlyNames(n)) {
		return n.unevaluated
	}
	return n.additional
}

// evaluatesOnlyNames reports whether the subschemas of n evaluate a fixed list of properties.
func (c *jsonChecker) evaluatesOnlyNames(n *jsonNode) bool {
	return len(n.anyOf)+len(n.oneOf)+len(n.dependentSchemas) == 0 && n.ifNode == nil &&
		all(n.allOf, func(part *jsonNode) bool {
			return c.spend(1) && len(part.patterns) == 0 && part.additional == nil && part.unevaluated == nil &&
				c.evaluatesOnlyNames(part)
		})
}

func (c *jsonChecker) writtenProperty(w alternative, name string) (schemas []*jsonNode) {
	c.spend(len(w.schemas))
	for _, n := range w.schemas {
		schemas = append(schemas, c.property(n, name, false)...)
	}
	return schemas
}

func (c *jsonChecker) checkObject(reader *jsonNode, w alternative) (found []incompatibility) {
	declared, required, count := map[string]*jsonNode{}, map[string]bool{}, anySpan
	for _, n := range append(slices.Clip(w.schemas), reader) {
		if !c.spend(len(n.properties) + len(n.Required) + len(n.dependentRequired)) {
			return nil
		}
		maps.Copy(declared, n.properties)
	}
	for _, n := range w.schemas {
		maps.Copy(required, setOf(n.Required))
		count = count.limitedTo(n.MinProperties, n.MaxProperties)
	}
	count.min = max(count.min, len(required))

	for _, name := range sortedKeys(declared) {
		found = merge(found, c.checkProperty(reader, w, name))
	}
	for _, p := range reader.patterns {
		if !c.coversUndeclared(p.schema, w, func(n *jsonNode) []*jsonNode { return c.schemasForPattern(n, p.source) }) {
			found = merge(found, incompatible("PATTERN_PROPERTIES_NARROWED", p.schema.where(),
				"the reader may reject the writer's values of such properties"))
		}
	}
	other := c.otherProperties(reader, true)
	if !c.coversUndeclared(other, w, func(n *jsonNode) []*jsonNode { return c.schemasForOthers(n, reader) }) {
		code := "ADDITIONAL_PROPERTIES_NARROWED"
		if other.types == 0 {
			code = "ADDITIONAL_PROPERTIES_REMOVED"
		}
		found = merge(found, incompatible(code, reader.where(), "the reader may reject the writer's undeclared properties"))
	}
	for _, name := range reader.Required {
		if !required[name] && !hasDefault(reader.properties[name]) {
			found = merge(found, incompatible("REQUIRED_ATTRIBUTE_ADDED", reader.where(),
				"the reader requires %q and has no default, and the writer may omit it", name))
		}
	}
	names := []*jsonNode{anyString}
	for _, n := range w.schemas {
		names = append(names, n.propertyNames)
	}
	found = merge(found, c.check(reader.propertyNames, names...))
	found = merge(found, checkSpan(reader, "PROPERTIES", reader.MinProperties, reader.MaxProperties, count))
	return merge(found, c.checkDependencies(reader, w, required))
}

// hasDefault looks through references.
func hasDefault(n *jsonNode) bool {
	return n != nil && (n.Default != nil || n.Ref != nil && hasDefault(n.allOf[0]))
}

func (c *jsonChecker) checkProperty(reader *jsonNode, w alternative, name string) (found []incompatibility) {
	schemas := c.property(reader, name, true)
	if len(schemas) == 0 {
		return nil
	}
	written := c.writtenProperty(w, name)
	for _, schema := range schemas {
		found = merge(found, c.check(schema, written...))
	}
	switch {
	case found == nil:
	case len(written) == 0 && reader.properties[name] != nil:
		return incompatible("PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", reader.properties[name].where(),
			"the reader restricts %q, and the writer allows any value in it, as its additionalProperties is not false", name)
	case reader.properties[name] == nil && schemas[0].types == 0:
		return incompatible("PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", reader.where(),
			"the reader does not allow the writer's property %q", name)
	}
	return found
}

// coversUndeclared reports whether the reader's schema accepts the writer's values of a class of
// undeclared properties. candidates lists the schemas of which a writer applies at least one to each.
func (c *jsonChecker) coversUndeclared(schema *jsonNode, w alternative, candidates func(*jsonNode) []*jsonNode) bool {
	return c.check(schema) == nil || w.has(func(n *jsonNode) bool {
		return c.spend(1+len(n.patterns)) && all(candidates(n), func(written *jsonNode) bool { return c.check(schema, written) == nil })
	})
}

// schemasForPattern returns the writer's candidates for the names that match a pattern. Different
// patterns are assumed to overlap.
func (c *jsonChecker) schemasForPattern(writer *jsonNode, source string) []*jsonNode {
	candidates := []*jsonNode{c.otherProperties(writer, false)}
	for _, p := range writer.patterns {
		if p.source == source {
			return []*jsonNode{p.schema}
		}
		candidates = append(candidates, p.schema)
	}
	return candidates
}

// schemasForOthers returns the writer's candidates for the names that match no pattern of the reader.
func (c *jsonChecker) schemasForOthers(writer, reader *jsonNode) []*jsonNode {
	candidates := []*jsonNode{c.otherProperties(writer, false)}
	for _, p := range writer.patterns {
		if c.spend(len(reader.patterns)/16) && !slices.ContainsFunc(reader.patterns, func(r patternProperty) bool { return r.source == p.source }) {
			candidates = append(candidates, p.schema)
		}
	}
	return candidates
}

func (c *jsonChecker) checkDependencies(reader *jsonNode, w alternative, required map[string]bool) (found []incompatibility) {
	for _, name := range sortedKeys(reader.dependentRequired) {
		implied := map[string]bool{name: true}
		for _, n := range w.schemas {
			c.spend(1 + len(n.dependentRequired[name]))
			maps.Copy(implied, setOf(n.dependentRequired[name]))
		}
		for _, dependent := range reader.dependentRequired[name] {
			if c.spend(1) && !required[dependent] && !implied[dependent] && !c.isEmpty(c.writtenProperty(w, name)...) {
				found = merge(found, incompatible("DEPENDENCY_ARRAY_EXTENDED", reader.where(),
					"the reader requires %q together with %q, and the writer does not", dependent, name))
			}
		}
	}
	for _, name := range sortedKeys(reader.dependentSchemas) {
		var implied []*jsonNode
		for _, n := range w.schemas {
			implied = append(implied, n.dependentSchemas[name])
		}
		if !c.isEmpty(c.writtenProperty(w, name)...) {
			found = merge(found, c.checkNarrowed(reader.dependentSchemas[name], w, implied))
		}
	}
	return found
}
