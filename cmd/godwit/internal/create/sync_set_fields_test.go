package create

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

// setPlainField gives the field with a path a value other than its default. It reports false for other
// fields than those with one plain value.
func setPlainField(t *testing.T, m protoreflect.Message, path string) bool {
	name, rest, deeper := strings.Cut(path, ".")
	field := m.Descriptor().Fields().ByName(protoreflect.Name(name))
	if field == nil {
		t.Fatalf("%s has no field %s", m.Descriptor().Name(), name)
	}
	if deeper {
		return setPlainField(t, m.Mutable(field).Message(), rest)
	}
	value, isPlain := map[protoreflect.Kind]any{
		protoreflect.BoolKind:   true,
		protoreflect.StringKind: "x",
		protoreflect.Int32Kind:  int32(77),
		protoreflect.Int64Kind:  int64(77),
		protoreflect.DoubleKind: 77.0,
	}[field.Kind()]
	switch {
	case field.Enum() != nil:
		values := field.Enum().Values()
		value = values.Get(values.Len() - 1).Number()
	case field.Message() != nil && field.Message().Name() == "Duration":
		value = durationpb.New(time.Hour).ProtoReflect()
	case !isPlain || field.IsList():
		return false
	}
	m.Set(field, protoreflect.ValueOf(value))
	return true
}

func TestPlainSettingsAreShown(t *testing.T) {
	for name, f := range parse(t, setCmd).rows {
		if f.field == "" {
			continue
		}
		m := &pb.Sync{}
		if !setPlainField(t, m.ProtoReflect(), strings.Replace(f.field, "*", "template.source", 1)) {
			continue
		}
		if got := progress.SettingsOnlyIn(m, &pb.Sync{}); !strings.Contains(got, "--"+name) {
			t.Errorf("a sync with %s is shown as %q, want --%s; add it to progress.SyncOptions", f.field, got, name)
		}
	}
}

func TestFlagsSetDurationsAndEnumsOfTheRequest(t *testing.T) {
	got := &parse(t, setCmd, "--stable-for=2d", "--compare=size").sync
	if want := (&pb.Sync{StableFor: durationpb.New(48 * time.Hour), Compare: pb.Sync_SIZE}); !proto.Equal(got, want) {
		t.Errorf("the flags give %v, want %v", got, want)
	}
}
