// Package protofield copies tagged fields between a struct and protobuf messages. A field is declared once
// on each side, and needs no mapping code.
//
// A tag has the name of the field in the .proto file. The key "record" is for stored messages, "api" for
// those of the API, and "option" for both:
//
//	MaxTime   time.Duration `option:"max_time"`
//	RateLimit int64         `api:"limit_rate" record:"rate_limit"`
//
// The two types decide how a value is converted:
//
//   - Booleans, strings and numbers are copied. A string can also be bytes, or the name of an enum value.
//   - A time is a Timestamp. A duration is a Duration, or a number in a field whose name ends in _ms or _ns;
//     the tag omits that suffix.
//   - A zero value leaves a Timestamp, a Duration, an enum or an optional field unset.
//   - A struct is a message, to which its own tags apply. Slices are converted item by item.
//
// After a comma, a tag may have one modifier. With "inline", the fields of a struct belong to the enclosing
// message. With "omitempty", a zero struct leaves its message unset. Any other modifier selects a [Conversion].
//
// Only bytes and pointers to numbers are shared between a struct and its message.
package protofield

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// Tags are the keys of the struct tags that apply to one kind of message.
type Tags []string

// The tags for the messages of the API, and for stored messages.
var (
	API    = Tags{"api", "option"}
	Record = Tags{"record", "option"}
)

// tagged is a field of a struct with the parts of its tag.
type tagged struct {
	reflect.StructField
	name, modifier string
}

// fields returns the tagged fields of a struct, including those of its inline structs.
func (tags Tags) fields(structure reflect.Type) (all []tagged) {
	for field := range structure.Fields() {
		i := slices.IndexFunc(tags, func(key string) bool { return field.Tag.Get(key) != "" })
		if i < 0 {
			continue
		}
		name, modifier, _ := strings.Cut(field.Tag.Get(tags[i]), ",")
		if modifier != "inline" {
			all = append(all, tagged{field, name, modifier})
			continue
		}
		for _, inner := range tags.fields(field.Type) {
			inner.Index = slices.Concat(field.Index, inner.Index)
			all = append(all, inner)
		}
	}
	return all
}

// Copy copies the field with a path of an update mask, such as "filter.min_size", between two structs. It
// reports false if no field has that path, or if the field is a struct.
func Copy[S any](to, from *S, tags Tags, path string) bool {
	var index []int
	t := reflect.TypeFor[S]()
	for name := range strings.SplitSeq(path, ".") {
		if !isMessage(t) {
			return false
		}
		fields := tags.fields(t)
		i := slices.IndexFunc(fields, func(f tagged) bool { return f.name == name })
		if i < 0 {
			return false
		}
		index = append(index, fields[i].Index...)
		t = fields[i].Type
	}
	if isMessage(t) {
		return false
	}
	reflect.ValueOf(to).Elem().FieldByIndex(index).Set(reflect.ValueOf(from).Elem().FieldByIndex(index))
	return true
}

// Mapping connects the tagged fields of struct S with the fields of the generated message M.
type Mapping[S, M any] struct{ pairs func() pairs }

// New returns the mapping between S and M. It is compiled at its first use, so that the program starts
// quickly. That use panics if M lacks a tagged field, or has it with a type that cannot be converted.
func New[S, M any](tags Tags, conversions ...Conversion) Mapping[S, M] {
	return Mapping[S, M]{sync.OnceValue(func() pairs {
		c := compiler{tags, slices.Concat(conversions, builtIn)}
		return c.pairs(reflect.TypeFor[S](), reflect.TypeFor[M]())
	})}
}

// Encode copies the tagged fields of s to m. The other fields of m, including unknown ones, are kept.
func (p Mapping[S, M]) Encode(m *M, s *S) {
	p.pairs().encode(reflect.ValueOf(m).Elem(), reflect.ValueOf(s).Elem())
}

// Decode copies the fields of m, which may be nil, to the tagged fields of s.
func (p Mapping[S, M]) Decode(s *S, m *M) {
	p.pairs().decode(reflect.ValueOf(s).Elem(), reflect.ValueOf(m).Elem())
}

// Message returns a new message with the tagged fields of s, or nil for nil.
func (p Mapping[S, M]) Message(s *S) *M {
	if s == nil {
		return nil
	}
	m := new(M)
	p.Encode(m, s)
	return m
}

// Optional is like Message, but also returns nil for a zero struct.
func (p Mapping[S, M]) Optional(s *S) *M {
	if s == nil || reflect.ValueOf(s).Elem().IsZero() {
		return nil
	}
	return p.Message(s)
}

// Value returns a new struct with the fields of m, which may be nil.
func (p Mapping[S, M]) Value(m *M) S {
	if m == nil {
		return *new(S)
	}
	var s S
	p.Decode(&s, m)
	return s
}

// pair connects a field of a struct with a field of a message.
type pair struct {
	inStruct  []int
	inMessage int
	codec
}

type pairs []pair

func (all pairs) encode(message, structure reflect.Value) {
	for i := range all {
		p := &all[i]
		p.encode(message.Field(p.inMessage), structure.FieldByIndex(p.inStruct))
	}
}

// decode takes the zero Value for a nil message.
func (all pairs) decode(structure, message reflect.Value) {
	for i := range all {
		p := &all[i]
		if to := structure.FieldByIndex(p.inStruct); message.IsValid() {
			p.decode(to, message.Field(p.inMessage))
		} else {
			to.SetZero()
		}
	}
}

// compiler looks at the types once, so that copying a record involves no tags and no names.
type compiler struct {
	tags        Tags
	conversions []Conversion
}

func (c compiler) pairs(structure, message reflect.Type) (all pairs) {
	indexes := fieldIndexes(message)
	for _, field := range c.tags.fields(structure) {
		index, found := indexes[field.name]
		for _, unit := range []string{"ms", "ns"} {
			if i, ok := indexes[field.name+"_"+unit]; ok && field.Type == durationType {
				index, found = i, true
				field.modifier = unit
			}
		}
		if !found {
			panic(fmt.Sprintf("protofield: %s has no field %s", message, field.name))
		}
		all = append(all, pair{field.Index, index, c.codec(field.Type, message.Field(index).Type, field.modifier)})
	}
	return all
}

// fieldIndexes returns the indexes of the fields of a generated struct, by their names in the .proto file.
// Setting such a field directly is many times faster than package protoreflect.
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
