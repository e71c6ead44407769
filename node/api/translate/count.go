package translate

import (
	"cmp"
	"math"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// The size of a request says little about its size in memory, because two bytes can stand for a message of a kilobyte.
// Requests are therefore counted before they are decoded.
const (
	// MaxValues is the maximum number of values in a request. Each field, list element and map entry is a value. The
	// limit leaves room for the longest list of paths with its patterns, and for the shortest valid headers.
	MaxValues = 1_500_000
	// objectWeight is the number of values that a nested message counts as, apart from its fields.
	objectWeight = 3
	// maxValueSize is the maximum size of a single string in bytes. It matters only in requests with long lists.
	maxValueSize = 3 << 19
	// maxCreated is the maximum number of transfers that one call can create.
	maxCreated = 1000
)

// listLimits holds the maximum lengths of the lists that need the most memory. Handlers check the lengths of the others.
var listLimits = map[protoreflect.FullName]int{
	"godwit.v1.CreateTransfersRequest.transfers": maxCreated,
	"godwit.v1.EnsureTransfersRequest.transfers": maxCreated,
	"godwit.v1.Sync.checksums":                   plan.MaxListItems,
	"godwit.v1.SyncFilter.files":                 plan.MaxListItems,
	"godwit.v1.RunSyncRequest.files":             plan.MaxListItems,
}

// counter counts the values of one request.
type counter struct {
	values int
	// patterns estimates the memory of the compiled patterns, in values.
	patterns float64
	// lengths covers the whole request, because protobuf merges the lists of a message that occurs several times.
	lengths map[protoreflect.FieldDescriptor]int
}

// add counts one value of a field, which is nil if it is unknown.
func (c *counter) add(field protoreflect.FieldDescriptor, weight int) *errcode.Error {
	c.values += weight
	if c.values > MaxValues {
		return errcode.Errorf(errcode.TooLarge, "request has more than %d values; split it", MaxValues)
	}
	if field == nil || listLimits[field.FullName()] == 0 {
		return nil
	}
	if c.lengths == nil {
		c.lengths = map[protoreflect.FieldDescriptor]int{}
	}
	c.lengths[field]++
	if limit := listLimits[field.FullName()]; c.lengths[field] > limit {
		return errcode.Errorf(errcode.TooLarge, "list has more than %d items; split it", limit)
	}
	return nil
}

func isPattern(field protoreflect.FieldDescriptor) bool {
	return field.FullName() == "godwit.v1.SyncFilter.include" || field.FullName() == "godwit.v1.SyncFilter.exclude"
}

// addPattern accounts for a pattern, which takes about one value for each byte of each {a,b} alternative once it is
// compiled. There are most alternatives if the commas are spread evenly over the braces.
func (c *counter) addPattern(text string) {
	const overhead = 5
	braces := float64(strings.Count(text, "{"))
	commas := float64(strings.Count(text, ","))
	c.patterns += float64(overhead+len(text)) * math.Pow(1+commas/max(braces, 1), braces)
}

// weight returns the request's share of [MaxValues]. Patterns can make it wait for other requests, but have limits of
// their own.
func (c *counter) weight() int { return int(min(float64(c.values)+c.patterns, MaxValues)) }

func checkValueSize(value []byte) *errcode.Error {
	if len(value) > maxValueSize {
		return errcode.Errorf(errcode.TooLarge, "value exceeds %d bytes", maxValueSize)
	}
	return nil
}

// CountProto returns the weight of a binary request of type md in values, without decoding it. It stops with an error
// at the first limit that is exceeded.
func CountProto(data []byte, md protoreflect.MessageDescriptor) (int, *errcode.Error) {
	var c counter
	e := c.addMessage(data, md)
	return c.weight(), e
}

func (c *counter) addMessage(data []byte, md protoreflect.MessageDescriptor) *errcode.Error {
	for len(data) > 0 {
		number, wireType, size := protowire.ConsumeField(data)
		if size < 0 {
			return errInvalidProto()
		}
		var content []byte
		if wireType == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(data)
			content, _ = protowire.ConsumeBytes(data[tagSize:])
		}
		field := md.Fields().ByNumber(number)
		if e := c.addField(field, content); e != nil {
			if field != nil {
				e.Field = strings.TrimSuffix(field.JSONName()+"."+e.Field, ".")
			}
			return e
		}
		data = data[size:]
	}
	return nil
}

// addField counts one occurrence of a field. content is empty unless the field is length-delimited.
func (c *counter) addField(field protoreflect.FieldDescriptor, content []byte) *errcode.Error {
	switch {
	case field == nil:
		return c.add(nil, 1)
	case field.Message() != nil && !field.IsMap():
		return cmp.Or(c.add(field, objectWeight), c.addMessage(content, field.Message()))
	case field.IsPacked():
		return c.add(field, max(len(content), 1)) // a number has at least one byte
	case isPattern(field) && len(content) <= maxValueSize:
		c.addPattern(string(content))
	}
	return cmp.Or(c.add(field, 1), checkValueSize(content))
}

// DecodeProto decodes a request that passed [CountProto].
func DecodeProto(data []byte, m proto.Message) *errcode.Error {
	if (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, m) != nil {
		return errInvalidProto()
	}
	return nil
}

func errInvalidProto() *errcode.Error {
	return errcode.Errorf(errcode.JSON, "request is not a valid protobuf message")
}
