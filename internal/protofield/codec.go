package protofield

import (
	"maps"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// assignment converts the value at from and stores the result at to. It uses raw pointers because reflection would make
// reading and writing records a third slower.
type assignment = func(to, from unsafe.Pointer)

// codec copies a value to and from a message field.
type codec struct{ encode, decode assignment }

// Conversion tells a [Mapping] how to convert between two types.
type Conversion struct {
	modifier     string
	value, field reflect.Type
	codec
}

// Convert returns a Conversion between values of type V and protobuf fields of type F. It applies to fields whose
// struct tag has the given modifier, which may be empty.
func Convert[V, F any](modifier string, encode func(V) F, decode func(F) V) Conversion {
	return Conversion{modifier, reflect.TypeFor[V](), reflect.TypeFor[F](), codec{
		func(to, from unsafe.Pointer) { *(*F)(to) = encode(*(*V)(from)) },
		func(to, from unsafe.Pointer) { *(*V)(to) = decode(*(*F)(from)) },
	}}
}

var (
	timeType     = reflect.TypeFor[time.Time]()
	durationType = reflect.TypeFor[time.Duration]()
)

var builtIn = []Conversion{
	{"", timeType, reflect.TypeFor[*timestamppb.Timestamp](), codec{encodeTime, decodeTime}},
	Convert("", encodeDuration, (*durationpb.Duration).AsDuration),
	convertOptional(durationpb.New, (*durationpb.Duration).AsDuration),
	convertOptional(func(d time.Duration) *int64 { return new(d.Nanoseconds()) }, func(n *int64) time.Duration { return time.Duration(*n) }),
	Convert("ms", time.Duration.Milliseconds, func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }),
	Convert("ns", time.Duration.Nanoseconds, func(n int64) time.Duration { return time.Duration(n) }),
	Convert("", func(s string) []byte { return []byte(s) }, func(b []byte) string { return string(b) }),
	Convert("", slices.Clone[[]string], slices.Clone[[]string]),
	Convert("", maps.Clone[map[string]string], maps.Clone[map[string]string]),
	Convert("", maps.Clone[map[string]int64], maps.Clone[map[string]int64]),
	same[[]byte](),
	same[*bool](),
	same[*int64](),
	same[*float64](),
}

// plain maps a pair of kinds (Go value, protobuf field) to the codec for simple scalar types.
var plain = map[[2]reflect.Kind]codec{
	{reflect.Bool, reflect.Bool}:       same[bool]().codec,
	{reflect.String, reflect.String}:   same[string]().codec,
	{reflect.Int64, reflect.Int64}:     same[int64]().codec,
	{reflect.Uint64, reflect.Uint64}:   same[uint64]().codec,
	{reflect.Float64, reflect.Float64}: same[float64]().codec,
	{reflect.Int, reflect.Int32}:       {resize[int32, int], resize[int, int32]},
	{reflect.Int, reflect.Int64}:       {resize[int64, int], resize[int, int64]},
}

func same[T any]() Conversion {
	assign := func(to, from unsafe.Pointer) { *(*T)(to) = *(*T)(from) }
	return Conversion{"", reflect.TypeFor[T](), reflect.TypeFor[T](), codec{assign, assign}}
}

func resize[To, From int | int32 | int64](to, from unsafe.Pointer) { *(*To)(to) = To(*(*From)(from)) }

// encodeTime converts a time.Time to a protobuf timestamp. It keeps the existing timestamp if the time is unchanged,
// because records are rewritten often.
func encodeTime(to, from unsafe.Pointer) {
	stamp := (**timestamppb.Timestamp)(to)
	switch t := *(*time.Time)(from); {
	case t.IsZero():
		*stamp = nil
	case *stamp == nil || !(*stamp).AsTime().Equal(t):
		*stamp = timestamppb.New(t)
	}
}

func decodeTime(to, from unsafe.Pointer) {
	*(*time.Time)(to) = time.Time{}
	if stamp := *(**timestamppb.Timestamp)(from); stamp != nil {
		*(*time.Time)(to) = stamp.AsTime()
	}
}

// convertOptional returns a Conversion for a pointer, which distinguishes an unset field from a zero value.
func convertOptional[V, F any](encode func(V) *F, decode func(*F) V) Conversion {
	return Convert("", func(v *V) *F {
		if v == nil {
			return nil
		}
		return encode(*v)
	}, func(f *F) *V {
		if f == nil {
			return nil
		}
		return new(decode(f))
	})
}

func encodeDuration(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

// enumCodec converts between names and enum values. An unknown name or number counts as unspecified.
func enumCodec(values protoreflect.EnumValueDescriptors) codec {
	encode := func(name protoreflect.Name) protoreflect.EnumNumber {
		if v := values.ByName(name); v != nil {
			return v.Number()
		}
		return 0
	}
	decode := func(number protoreflect.EnumNumber) protoreflect.Name {
		if v := values.ByNumber(number); v != nil && number != 0 {
			return v.Name()
		}
		return ""
	}
	return Convert("", encode, decode).codec
}

// pair holds the offsets of a struct field and the corresponding message field, along with their codec.
type pair struct {
	inStruct, inMessage uintptr
	codec
}

type pairs []pair

func (all pairs) encode(message, structure unsafe.Pointer) {
	for _, p := range all {
		p.encode(unsafe.Add(message, p.inMessage), unsafe.Add(structure, p.inStruct))
	}
}

func (all pairs) decode(structure, message unsafe.Pointer) {
	for _, p := range all {
		p.decode(unsafe.Add(structure, p.inStruct), unsafe.Add(message, p.inMessage))
	}
}

// valueAt returns the value of type t at an address.
func valueAt(t reflect.Type, address unsafe.Pointer) reflect.Value {
	return reflect.NewAt(t, address).Elem()
}

// pointerAt interprets address as the location of a pointer variable.
func pointerAt(address unsafe.Pointer) *unsafe.Pointer { return (*unsafe.Pointer)(address) }

// fieldPointer returns a codec for a message field of type *target. Encoding always allocates a new value, because the
// previous one may be shared.
func fieldPointer(value, target reflect.Type, inner codec) codec {
	encode := func(to, from unsafe.Pointer) {
		*pointerAt(to) = reflect.New(target).UnsafePointer()
		inner.encode(*pointerAt(to), from)
	}
	decode := func(to, from unsafe.Pointer) {
		if *pointerAt(from) == nil {
			valueAt(value, to).SetZero()
			return
		}
		inner.decode(to, *pointerAt(from))
	}
	return codec{encode, decode}
}

// valuePointer returns a codec between a Go value of type *target and a pointer-typed message field.
func valuePointer(target reflect.Type, inner codec) codec {
	encode := func(to, from unsafe.Pointer) {
		*pointerAt(to) = nil
		if *pointerAt(from) != nil {
			inner.encode(to, *pointerAt(from))
		}
	}
	decode := func(to, from unsafe.Pointer) {
		*pointerAt(to) = nil
		if *pointerAt(from) != nil {
			*pointerAt(to) = reflect.New(target).UnsafePointer()
			inner.decode(*pointerAt(to), from)
		}
	}
	return codec{encode, decode}
}

// omitEmpty wraps the codec for a pointer field so that the zero value is encoded as nil.
func omitEmpty(value reflect.Type, inner codec) codec {
	encode := func(to, from unsafe.Pointer) {
		*pointerAt(to) = nil
		if !valueAt(value, from).IsZero() {
			inner.encode(to, from)
		}
	}
	return codec{encode, inner.decode}
}

// eachItem returns an assignment that converts a slice element by element. An empty slice becomes nil.
func eachItem(toType, fromType reflect.Type, assign assignment) assignment {
	return func(to, from unsafe.Pointer) {
		target := valueAt(toType, to)
		source := valueAt(fromType, from)
		target.SetZero()
		target.Grow(source.Len())
		target.SetLen(source.Len())
		for i := range source.Len() {
			assign(target.Index(i).Addr().UnsafePointer(), source.Index(i).Addr().UnsafePointer())
		}
	}
}
