package protofield

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/typepb"
)

func TestFieldsAreCopiedBothWays(t *testing.T) {
	type options struct {
		Name     string `option:"json_name"`
		Number   int    `option:"number"`
		Packed   bool   `option:"packed"`
		Untagged string
	}
	mapping := New[options, *typepb.Field]()
	message := &typepb.Field{Name: "kept"}
	mapping.Encode(message, &options{"a", 7, true, "b"})
	if want := (&typepb.Field{Name: "kept", JsonName: "a", Number: 7, Packed: true}); !proto.Equal(message, want) {
		t.Errorf("encoded %v, want %v", message, want)
	}
	got := options{Untagged: "kept"}
	mapping.Decode(&got, message)
	if got != (options{"a", 7, true, "kept"}) {
		t.Errorf("decoded %+v", got)
	}
	mapping.Decode(&got, nil)
	if got != (options{Untagged: "kept"}) {
		t.Errorf("decoded nil as %+v", got)
	}
}

func TestMismatchPanics(t *testing.T) {
	type missing struct {
		Minutes int64 `option:"minutes"`
	}
	type otherType struct {
		Seconds int `option:"seconds"`
	}
	for name, create := range map[string]func(){
		"missing":    func() { New[missing, *durationpb.Duration]() },
		"other type": func() { New[otherType, *durationpb.Duration]() },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("no panic")
				}
			}()
			create()
		})
	}
}
