// Package protofield copies tagged fields between a struct and protobuf messages. A field that
// needs no conversion is declared once on each side and needs no mapping code.
package protofield

import (
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/proto"
)

// tag is the key of the struct tag whose value is the name of a field in the .proto file.
const tag = "option"

// Mapping connects the tagged fields of struct S with the fields of message M.
type Mapping[S any, M proto.Message] struct{ pairs []pair }

// pair has the indexes of a field in the two structs.
type pair struct{ inStruct, inMessage int }

// messageTypes has the type of the generated field for each kind of tagged field.
var messageTypes = map[reflect.Kind]reflect.Type{
	reflect.Bool:   reflect.TypeFor[bool](),
	reflect.String: reflect.TypeFor[string](),
	reflect.Int:    reflect.TypeFor[int32](),
	reflect.Int64:  reflect.TypeFor[int64](),
}

// New returns the mapping between S and M. It panics unless M has a singular field of the same
// type for each tagged field: bool, string, int64, or int32 for int.
func New[S any, M proto.Message]() Mapping[S, M] {
	var mapping Mapping[S, M]
	message := reflect.TypeFor[M]().Elem()
	indexes := fieldIndexes(message)
	for field := range reflect.TypeFor[S]().Fields() {
		name, tagged := field.Tag.Lookup(tag)
		if !tagged {
			continue
		}
		index, found := indexes[name]
		if !found || message.Field(index).Type != messageTypes[field.Type.Kind()] {
			panic(fmt.Sprintf("protofield: %s has no field %s of type %s", message, name, field.Type))
		}
		mapping.pairs = append(mapping.pairs, pair{field.Index[0], index})
	}
	return mapping
}

// fieldIndexes returns the indexes of the fields of a generated struct, by their names in the .proto file.
// Setting such a field directly is many times faster than package protoreflect, and loads no descriptor.
func fieldIndexes(message reflect.Type) map[string]int {
	indexes := map[string]int{}
	for field := range message.Fields() {
		for part := range strings.SplitSeq(field.Tag.Get("protobuf"), ",") {
			if name, ok := strings.CutPrefix(part, "name="); ok {
				indexes[name] = field.Index[0]
			}
		}
	}
	return indexes
}

// Encode copies the tagged fields of s to m.
func (p Mapping[S, M]) Encode(m M, s *S) {
	to := reflect.ValueOf(m).Elem()
	from := reflect.ValueOf(s).Elem()
	for _, f := range p.pairs {
		assign(to.Field(f.inMessage), from.Field(f.inStruct))
	}
}

// Decode copies the fields of m, which may be nil, to the tagged fields of s.
func (p Mapping[S, M]) Decode(s *S, m M) {
	to := reflect.ValueOf(s).Elem()
	from := reflect.ValueOf(m).Elem()
	for _, f := range p.pairs {
		if from.IsValid() {
			assign(to.Field(f.inStruct), from.Field(f.inMessage))
		} else {
			to.Field(f.inStruct).SetZero()
		}
	}
}

// Copy copies the field that is tagged with a name between two structs, and reports whether there is one.
func Copy[S any](to, from *S, name string) bool {
	for field := range reflect.TypeFor[S]().Fields() {
		if value, tagged := field.Tag.Lookup(tag); tagged && value == name {
			i := field.Index[0]
			reflect.ValueOf(to).Elem().Field(i).Set(reflect.ValueOf(from).Elem().Field(i))
			return true
		}
	}
	return false
}

// assign copies a value between fields whose types may differ in name and size.
func assign(to, from reflect.Value) {
	switch from.Kind() {
	case reflect.Bool:
		to.SetBool(from.Bool())
	case reflect.String:
		to.SetString(from.String())
	default:
		to.SetInt(from.Int())
	}
}
