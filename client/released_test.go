package client

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	pb "godwit/protos/godwit/v1"
)

func fieldsOf(m protoreflect.MessageDescriptor) (all []protoreflect.FieldDescriptor) {
	for i := range m.Fields().Len() {
		all = append(all, m.Fields().Get(i))
	}
	return all
}

func apiMethods() (all []protoreflect.MethodDescriptor) {
	protoregistry.GlobalFiles.RangeFilesByPackage("godwit.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			methods := f.Services().Get(i).Methods()
			for j := range methods.Len() {
				all = append(all, methods.Get(j))
			}
		}
		return true
	})
	return all
}

// requestMessages returns the messages that can be part of a request, by name.
func requestMessages() map[string]protoreflect.MessageDescriptor {
	all := map[string]protoreflect.MessageDescriptor{}
	var add func(protoreflect.MessageDescriptor)
	add = func(m protoreflect.MessageDescriptor) {
		if m == nil || m.FullName().Parent() != "godwit.v1" || all[string(m.Name())] != nil {
			return
		}
		all[string(m.Name())] = m
		for _, field := range fieldsOf(m) {
			add(field.Message())
		}
	}
	for _, method := range apiMethods() {
		add(method.Input())
	}
	return all
}

// TestReleasedSurfaceOfRequests checks that released.txt has each released message. Otherwise the next option
// in that message would not count as newer. A release adds its new messages.
func TestReleasedSurfaceOfRequests(t *testing.T) {
	messages := requestMessages()
	missing := slices.DeleteFunc(slices.Sorted(maps.Keys(messages)), func(name string) bool {
		_, listed := releasedFields()[name]
		return listed
	})
	if os.Getenv("WRITE_RELEASED_SURFACE") != "" {
		text := released
		for _, name := range missing {
			words := []string{name}
			for _, field := range fieldsOf(messages[name]) {
				words = append(words, string(field.Name()))
			}
			text += strings.Join(words, " ") + "\n"
		}
		if err := os.WriteFile("released.txt", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	surface, err := os.ReadFile("../cmd/godwit/testdata/released/surface.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range missing {
		if strings.Contains(string(surface), "field godwit.v1."+name+".") || strings.Contains(string(surface), "("+name+") ") {
			t.Errorf("released.txt lacks the released message %s", name)
		}
	}
}

func TestNewFieldsAreNewerOptions(t *testing.T) {
	for _, c := range []struct {
		sync  *pb.Sync
		newer bool
	}{
		{&pb.Sync{RequireListed: true}, true},
		{&pb.Sync{Template: &pb.Transfer{MaxSize: new(int64(1))}}, true},
		{&pb.Sync{Cron: "0 3 * * *"}, false},
		{&pb.Sync{Template: &pb.Transfer{AutoName: new(true)}}, false},
	} {
		if got := outlineOf(&pb.CreateSyncRequest{Sync: c.sync}) != nil; got != c.newer {
			t.Errorf("%v has a newer option: %t, want %t", c.sync, got, c.newer)
		}
	}
}

// The request of a stream is never sent as JSON, so an earlier server would ignore its new option.
func TestStreamsHaveNoNewerOptions(t *testing.T) {
	for _, method := range apiMethods() {
		for _, field := range fieldsOf(method.Input()) {
			if method.IsStreamingServer() && isNewerOption(field) {
				t.Errorf("%s is new; ask the server as checkHostLimits does, and then add the field to released.txt", field.FullName())
			}
		}
	}
}
