// Package protofield copies tagged fields between structs and protobuf messages, so that no hand-written
// mapping code is needed.
//
// The tag value is the field name in the .proto file. Use the key "record" for stored messages, "api" for
// API messages, and "option" for both:
//
//	MaxTime   time.Duration `option:"max_time"`
//	RateLimit int64         `api:"limit_rate" record:"rate_limit"`
//
// The conversion depends on the Go and protobuf types:
//
//   - Booleans, strings and numbers are copied. A string can also map to bytes or to an enum value name.
//   - A time maps to a Timestamp. A duration maps to a Duration, or to a numeric field whose name ends in _ms or
//     _ns; the tag omits that suffix.
//   - A zero value leaves a Timestamp, Duration, enum or optional field unset.
//   - A pointer to a duration maps to a Duration or to an optional number of nanoseconds, which only nil leaves unset.
//   - A struct maps to a message according to its own tags. Slices are converted element by element.
//
// A tag may have one modifier after a comma. "inline" flattens a struct's fields into the enclosing message.
// "omitempty" leaves the message unset if the struct is zero. Any other modifier selects a [Conversion].
//
// Only byte slices and pointers to numbers and booleans are shared between a struct and its message.
//
// Fields are copied by offset using package unsafe. When transferring many small files, copying takes 2.6% of CPU
// time, compared with 4.7% using package reflect. Restarts read only summaries and do not benefit.
package protofield

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"unsafe"
)

// Tags are the keys of the struct tags that apply to one kind of message.
type Tags []string

// API and Record are the struct tag keys for API messages and stored messages, respectively.
var (
	API    = Tags{"api", "option"}
	Record = Tags{"record", "option"}
)

// tagged is a struct field together with the name and modifier parsed from its tag.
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
			inner.Offset += field.Offset
			all = append(all, inner)
		}
	}
	return all
}

// Copy copies the field at an update mask path, such as "filter.min_size", between two structs. It returns false if
// there is no such field or the field is a struct.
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
type Mapping[S, M any] struct {
	codec func() codec
	// empty returns the empty message that is used in place of nil.
	empty func() *M
}

// New returns the mapping between S and M. It is compiled at its first use, so that the program starts
// quickly. That use panics if M lacks a tagged field, or has it with a type that cannot be converted.
func New[S, M any](tags Tags, conversions ...Conversion) Mapping[S, M] {
	compile := func() codec {
		c := compiler{tags, slices.Concat(conversions, builtIn)}
		return c.fields(reflect.TypeFor[S](), reflect.TypeFor[M]())
	}
	return Mapping[S, M]{sync.OnceValue(compile), sync.OnceValue(func() *M { return new(M) })}
}

// Encode copies the tagged fields of s to m. The other fields of m, including unknown ones, are kept.
func (p Mapping[S, M]) Encode(m *M, s *S) { p.codec().encode(unsafe.Pointer(m), unsafe.Pointer(s)) }

// Decode copies the fields of m, which may be nil, to the tagged fields of s.
func (p Mapping[S, M]) Decode(s *S, m *M) {
	if m == nil {
		m = p.empty()
	}
	p.codec().decode(unsafe.Pointer(s), unsafe.Pointer(m))
}

// Message returns a new message populated from the tagged fields of s. It returns nil if s is nil.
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
