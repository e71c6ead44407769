package translate

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/internal/costtest"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func marshal(t testing.TB, m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func repeated(item string, n int) string { return strings.Repeat(item+",", n-1) + item }

func TestLongListsAreRefusedBeforeDecoding(t *testing.T) {
	speedtest.Slow(t)
	mirrors := &pb.Transfer{Mirrors: slices.Repeat([]*pb.Endpoint{{}}, 200)}
	halfOfTheFiles := marshal(t, &pb.CreateSyncRequest{Sync: &pb.Sync{Filter: &pb.SyncFilter{Files: make([]string, 500_001)}}})
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 0)
	for _, c := range []struct {
		name    string
		request proto.Message
		json    string
		binary  []byte
		field   string
	}{
		{
			"transfers", &pb.CreateTransfersRequest{}, `{"transfers":[` + repeated("{}", 500_000) + `]}`,
			bytes.Repeat(marshal(t, &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{{}}}), 700_000), "transfers",
		},
		{
			"nested lists", &pb.CreateTransfersRequest{}, `{"transfers":[` + repeated(`{"mirrors":[`+repeated("{}", 501)+`]}`, 1000) + `]}`,
			marshal(t, &pb.CreateTransfersRequest{Transfers: slices.Repeat([]*pb.Transfer{{Mirrors: slices.Repeat(mirrors.Mirrors, 3)}}, 1000)}), "transfers",
		},
		{
			"list in a merged message", &pb.CreateSyncRequest{}, `{"sync":{"filter":{"files":[` + repeated(`""`, 1_000_001) + `]}}}`,
			slices.Concat(halfOfTheFiles, halfOfTheFiles), "sync.filter.files",
		},
		{
			"map", &pb.CreateTransferRequest{}, `{"transfer":{"labels":{` + repeated(`"":""`, MaxValues+1) + `}}}`,
			bytes.Repeat(marshal(t, &pb.CreateTransferRequest{Transfer: &pb.Transfer{Labels: map[string]string{"": ""}}}), MaxValues), "transfer",
		},
		{
			"packed numbers", &pb.ListTransfersRequest{}, "",
			marshal(t, &pb.ListTransfersRequest{Statuses: make([]pb.Transfer_Status, MaxValues+1)}), "statuses",
		},
		{"field mask", &pb.UpdateSyncRequest{}, `{"updateMask":"` + strings.Repeat(",", MaxValues) + `"}`, nil, "updateMask"},
		{"unknown fields", &pb.RunSyncRequest{}, "", bytes.Repeat(unknown, MaxValues+1), ""},
		{
			"string", &pb.RunSyncRequest{}, `{"name":"` + strings.Repeat("a", maxValueSize) + `"}`,
			marshal(t, &pb.RunSyncRequest{Name: strings.Repeat("a", maxValueSize+1)}), "name",
		},
		{"key", &pb.RunSyncRequest{}, `{"` + strings.Repeat("a", maxValueSize) + `":1}`, nil, ""},
	} {
		check := func(encoding string, data []byte, count func([]byte, protoreflect.MessageDescriptor) (int, *errcode.Error)) {
			if len(data) == 0 {
				return
			}
			t.Run(c.name+" in "+encoding, func(t *testing.T) {
				md := c.request.ProtoReflect().Descriptor()
				before := costtest.Allocated()
				_, e := count(data, md)
				costtest.Allocated().Since(before).Check(t, 1, costtest.Allocations{Count: 10_000, Bytes: 1 << 20})
				if e == nil || e.Code != errcode.TooLarge || !strings.HasPrefix(e.Field, c.field) {
					t.Errorf("got %#v, want %s in the field %q", e, errcode.TooLarge, c.field)
				}
			})
		}
		check("JSON", []byte(c.json), CountJSON)
		check("protobuf", c.binary, CountProto)
	}
}

func TestRequestsWithTheMostValidValuesAreAccepted(t *testing.T) {
	speedtest.Slow(t)
	headers := slices.Repeat([]*pb.Header{{Name: "a"}}, 100)
	mirrored := &pb.Transfer{Headers: headers, Mirrors: slices.Repeat([]*pb.Endpoint{{Url: "http://a", Headers: headers}}, 2)}
	for name, m := range map[string]proto.Message{
		"headers": &pb.CreateTransfersRequest{Transfers: slices.Repeat([]*pb.Transfer{mirrored}, maxCreated)},
		"paths and patterns": &pb.CreateSyncRequest{Sync: &pb.Sync{Filter: &pb.SyncFilter{
			Files: make([]string, 1_000_000), Exclude: make([]string, 1<<20/3),
		}}},
	} {
		if _, e := CountProto(marshal(t, m), m.ProtoReflect().Descriptor()); e != nil {
			t.Errorf("%s: %v", name, e)
		}
	}
}

func TestPatternsWeighAsMuchAsTheirExpansion(t *testing.T) {
	for pattern, want := range map[string]struct{ least, most int }{
		"*.jpg":                        {1, 100},
		"{2025,2026}/**.{jpg,png,gif}": {1, 1000},
		strings.Repeat("{a,b}", 16):    {MaxValues, MaxValues},
		strings.Repeat("{a,b}", 2000):  {MaxValues, MaxValues},
	} {
		m := &pb.PlanRemovalRequest{Filter: &pb.SyncFilter{Include: []string{pattern}}}
		binary, e1 := CountProto(marshal(t, m), m.ProtoReflect().Descriptor())
		text, e2 := CountJSON([]byte(`{"filter":{"include":["`+pattern+`"]}}`), m.ProtoReflect().Descriptor())
		if e1 != nil || e2 != nil || text != binary || binary < want.least || binary > want.most {
			t.Errorf("%.40s weighs %d (%v) in protobuf and %d (%v) in JSON, want %+v", pattern, binary, e1, text, e2, want)
		}
	}
}

// The scanner must know every type, or it would accept any value for it. Recursive types would let it nest without a limit.
func TestRequestsUseOnlyKnownTypes(t *testing.T) {
	var check func(md protoreflect.MessageDescriptor, depth int)
	check = func(md protoreflect.MessageDescriptor, depth int) {
		if depth > 10 {
			t.Fatalf("%s is recursive", md.FullName())
		}
		for i := range md.Fields().Len() {
			field := md.Fields().Get(i)
			switch _, scalar := scalarTypes[typeName(field)]; {
			case scalar, field.Enum() != nil:
			case strings.HasPrefix(typeName(field), "godwit."):
				check(field.Message(), depth+1)
			default:
				t.Errorf("%s has the type %s, which is not in scalarTypes", field.FullName(), typeName(field))
			}
		}
	}
	protoregistry.GlobalFiles.RangeFilesByPackage("godwit.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				check(methods.Get(j).Input(), 0)
			}
		}
		return true
	})
}

// FuzzCountProto checks that the counter accepts what protobuf decodes, and misses no list element.
func FuzzCountProto(f *testing.F) {
	f.Add(marshal(f, &pb.CreateTransfersRequest{Transfers: []*pb.Transfer{
		{Id: "t1", Labels: map[string]string{"a": "b"}, RecoverableStatuses: []int32{404, 410}}, {Mirrors: []*pb.Endpoint{{}, {}}},
	}}))
	f.Add([]byte("\x0a\x05\x3a"))
	f.Fuzz(func(t *testing.T, data []byte) {
		m := &pb.CreateTransfersRequest{}
		values, e := CountProto(data, m.ProtoReflect().Descriptor())
		if DecodeProto(data, m) != nil || len(m.GetTransfers()) > maxCreated {
			return
		}
		items := 0
		for _, one := range m.GetTransfers() {
			items += 1 + len(one.GetMirrors()) + len(one.GetLabels()) + len(one.GetRecoverableStatuses())
		}
		if e != nil || values < items {
			t.Fatalf("counted %d values (%v) in %s", values, e, m)
		}
	})
}
