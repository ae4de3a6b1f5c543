package fault

import (
	"reflect"

	"barnabas/core/api"
	"barnabas/core/protocol"
)

// requestNamesResource reports whether requests of this API can name a resource of the kind, and
// whether they can name partitions. It asks the broker which resources a fully populated request
// refers to.
func requestNamesResource(key int16, kind api.Resource) (named, partitions bool) {
	row := api.NewSpecs()[key]
	for _, number := range []int64{0, 1, 2, 32} { // values of coordinator and resource types
		m := protocol.NewRequest(key)
		fillFields(reflect.ValueOf(m).Elem(), number)
		row.Resources(m, func(thing api.NamedResource) {
			if thing.Resource == kind {
				named, partitions = true, partitions || thing.Partition >= 0
			}
		})
	}
	return named, partitions
}

// fillFields sets every field to a sample value.
func fillFields(v reflect.Value, number int64) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				fillFields(v.Field(i), number)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillFields(v.Elem(), number)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillFields(v.Index(0), number)
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(number)
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	}
}

// throttleField returns a response's ThrottleTimeMs field, or the zero Value if it has none.
func throttleField(answer protocol.Message) reflect.Value {
	return reflect.ValueOf(answer).Elem().FieldByName("ThrottleTimeMs")
}
