package translate

import (
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	pb "godwit/protos/godwit/v1"
)

// FuzzCountJSON checks that protojson reads, without loss, everything that the scanner accepts.
func FuzzCountJSON(f *testing.F) {
	f.Add([]byte(`{"transfer":{"id":"t1","source":{"url":"https://example.com/f"},"headers":[{"name":"Accept","value":"*/*"}],"labels":{"team":"a"}},"start":false}`))
	f.Add([]byte(`{"transfer":{"labels":{"a":"b"},"retries":null,"mirrors":[{}],"createTime":"2026-01-01T00:00:00Z"}}`))
	f.Add([]byte(`{"transfer":{"attentionTtl":"-0.5s","notifications":[{"ttl":"99999999999.999999999s"}]}}`))
	f.Add([]byte(`{"transfer":{"a":[[[[}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		m := &pb.CreateTransferRequest{}
		if _, e := scanJSON(data, m.ProtoReflect().Descriptor()); e != nil {
			return
		}
		if err := protojson.Unmarshal(data, m); err != nil {
			t.Fatalf("accepted, but protojson says: %v", err)
		}
	})
}
