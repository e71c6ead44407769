package protofield

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// assignment overwrites one value with the converted form of another.
type assignment = func(to, from reflect.Value)

// codec copies a value into the field of a message, and back.
type codec struct{ encode, decode assignment }

// Conversion tells a [Mapping] how to convert between two types.
type Conversion struct {
	modifier     string
	value, field reflect.Type
	codec
}

// Convert returns the conversion between values of type V and generated fields of type F. It applies to
// the fields whose tag has the modifier, which may be empty.
func Convert[V, F any](modifier string, encode func(V) F, decode func(F) V) Conversion {
	return Conversion{modifier, reflect.TypeFor[V](), reflect.TypeFor[F](), codec{
		func(to, from reflect.Value) { *pointer[F](to) = encode(*pointer[V](from)) },
		func(to, from reflect.Value) { *pointer[V](to) = decode(*pointer[F](from)) },
	}}
}

// pointer returns the address of a field. Unlike a copy of the field in an interface, it allocates nothing.
func pointer[T any](field reflect.Value) *T { return field.Addr().Interface().(*T) }

var (
	timeType     = reflect.TypeFor[time.Time]()
	durationType = reflect.TypeFor[time.Duration]()
)

var builtIn = []Conversion{
	{"", timeType, reflect.TypeFor[*timestamppb.Timestamp](), codec{encodeTime, decodeTime}},
	Convert("", encodeDuration, (*durationpb.Duration).AsDuration),
	Convert("ms", time.Duration.Milliseconds, func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }),
	Convert("ns", time.Duration.Nanoseconds, func(n int64) time.Duration { return time.Duration(n) }),
	Convert("", func(s string) []byte { return []byte(s) }, func(b []byte) string { return string(b) }),
	Convert("", slices.Clone[[]string], slices.Clone[[]string]),
	Convert("", maps.Clone[map[string]string], maps.Clone[map[string]string]),
	Convert("", maps.Clone[map[string]int64], maps.Clone[map[string]int64]),
}

// encodeTime keeps a timestamp that is right already, because a record is written many times.
func encodeTime(to, from reflect.Value) {
	stamp := pointer[*timestamppb.Timestamp](to)
	switch t := *pointer[time.Time](from); {
	case t.IsZero():
		*stamp = nil
	case *stamp == nil || !(*stamp).AsTime().Equal(t):
		*stamp = timestamppb.New(t)
	}
}

func decodeTime(to, from reflect.Value) {
	if from.IsNil() {
		to.SetZero()
		return
	}
	*pointer[time.Time](to) = (*pointer[*timestamppb.Timestamp](from)).AsTime()
}

func encodeDuration(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

// codec returns the codec between the type of a value and the type of a generated field.
func (c compiler) codec(value, field reflect.Type, modifier string) codec {
	for _, known := range c.conversions {
		if known.value == value && known.field == field && known.modifier == modifier {
			return known.codec
		}
	}
	kind := value.Kind()
	enum, isEnum := reflect.Zero(field).Interface().(protoreflect.Enum)
	switch {
	case modifier == "omitempty":
		inner := c.codec(value, field, "")
		return codec{unlessZero(inner.encode), unlessZero(inner.decode)}
	case modifier != "":
	case isEnum && kind == reflect.String:
		return enumCodec(enum.Descriptor().Values())
	case kind == field.Kind() && plain[kind] != nil, kind == reflect.Int && reflect.Zero(field).CanInt() && !isEnum:
		return codec{plain[kind], plain[kind]}
	case value == field && (kind == reflect.Pointer || value == reflect.TypeFor[[]byte]()):
		return codec{reflect.Value.Set, reflect.Value.Set}
	case kind == reflect.Slice && field.Kind() == reflect.Slice:
		item := c.codec(value.Elem(), field.Elem(), "")
		return codec{eachItem(item.encode), eachItem(item.decode)}
	case field.Kind() != reflect.Pointer:
	case kind == reflect.Pointer && isMessage(value.Elem()):
		inner := c.codec(value.Elem(), field, "")
		return codec{unlessZero(fromPointer(inner.encode)), unlessZero(toPointer(inner.decode))}
	case isMessage(value):
		fields := c.pairs(value, field.Elem())
		return codec{toPointer(fields.encode), fromPointer(fields.decode)}
	case plain[kind] != nil: // an optional field
		inner := c.codec(value, field.Elem(), "")
		return codec{unlessZero(toPointer(inner.encode)), unlessZero(fromPointer(inner.decode))}
	}
	panic(fmt.Sprintf("protofield: no conversion %q between %s and %s", modifier, value, field))
}

// isMessage reports whether a value has fields of its own, and is not only a time.
func isMessage(value reflect.Type) bool { return value.Kind() == reflect.Struct && value != timeType }

// plain copies values whose types may differ in name and size.
var plain = map[reflect.Kind]assignment{
	reflect.Bool:    func(to, from reflect.Value) { to.SetBool(from.Bool()) },
	reflect.String:  func(to, from reflect.Value) { to.SetString(from.String()) },
	reflect.Int:     func(to, from reflect.Value) { to.SetInt(from.Int()) },
	reflect.Int64:   func(to, from reflect.Value) { to.SetInt(from.Int()) },
	reflect.Uint64:  func(to, from reflect.Value) { to.SetUint(from.Uint()) },
	reflect.Float64: func(to, from reflect.Value) { to.SetFloat(from.Float()) },
}

// enumCodec converts between enum values and their names. An unknown name or number counts as unspecified.
func enumCodec(values protoreflect.EnumValueDescriptors) codec {
	encode := func(to, from reflect.Value) {
		to.SetZero()
		if v := values.ByName(protoreflect.Name(from.String())); v != nil {
			to.SetInt(int64(v.Number()))
		}
	}
	decode := func(to, from reflect.Value) {
		to.SetZero()
		if v := values.ByNumber(protoreflect.EnumNumber(from.Int())); v != nil && v.Number() != 0 {
			to.SetString(string(v.Name()))
		}
	}
	return codec{encode, decode}
}

func unlessZero(assign assignment) assignment {
	return func(to, from reflect.Value) {
		if from.IsZero() {
			to.SetZero()
			return
		}
		assign(to, from)
	}
}

// toPointer always allocates, because the previous target may be shared.
func toPointer(assign assignment) assignment {
	return func(to, from reflect.Value) {
		to.Set(reflect.New(to.Type().Elem()))
		assign(to.Elem(), from)
	}
}

func fromPointer(assign assignment) assignment {
	return func(to, from reflect.Value) { assign(to, from.Elem()) }
}

func eachItem(assign assignment) assignment {
	return func(to, from reflect.Value) {
		to.SetZero()
		to.Grow(from.Len())
		to.SetLen(from.Len())
		for i := range from.Len() {
			assign(to.Index(i), from.Index(i))
		}
	}
}
