package translate

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// identityPlaces are folders of every kind, some of them not in canonical form.
var identityPlaces = []string{
	"file:///srv//50%25%2541/",
	"s3://bucket/a%20b/",
	"HTTPS://Example.com:443/pub/",
	"sftp://host/~/in/",
	"ftpes://host/in/",
	"webdavs://host/dav/",
	"hf://datasets/org/name@main/",
}

// identitySettings are the ways in which a request can give settings to its ends.
var identitySettings = []struct{ name, json string }{
	{"plain", `{}`},
	{"login", `{"headers": [{"name": "authorization", "value": "Basic YTpi"}], "network": {"proxy": "http://p"}}`},
	{"source-login", `{"source": {"headers": [{"name": "authorization", "value": "Basic YTpi"}], "network": {"ftpProxy": "http://p"}}}`},
	{"destination-login", `{"destination": {"headers": [{"name": "authorization", "value": "Basic Yzpk"}], "network": {"sshConfig": "User c"}}}`},
	{"two-headers", `{"source": {"headers": [{"name": "accept", "value": "a/b"}]}, "destination": {"headers": [{"name": "x-b", "value": "c"}]}}`},
	{"typed-upload", `{"direction": "UPLOAD", "headers": [{"name": "content-type", "value": "a/b"}]}`},
	{"remotes", `{"source": {"remote": "from"}, "destination": {"remote": "to"}}`},
	{"source-s3", `{"source": {"s3": {"endpoint": "HTTP://S3.example/", "region": "r", "unsigned": true}}}`},
	{"destination-s3", `{"destination": {"s3": {"profile": "p", "addressing": "auto"}}}`},
}

// TestIdentitiesDoNotChange: a repeated command finds its transfer or sync by an id that is derived from
// the request, and compares the request with the stored one. Both must therefore stay as released
// versions have computed them. The file is never generated again.
func TestIdentitiesDoNotChange(t *testing.T) {
	golden, err := os.ReadFile("testdata/identities.txt")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{}
	for line := range strings.Lines(string(golden)) {
		name, identities, _ := strings.Cut(strings.TrimSpace(line), " = ")
		want[name] = identities
	}
	for _, from := range identityPlaces {
		for _, to := range identityPlaces {
			for _, settings := range identitySettings {
				between := func(source, destination string) *pb.Transfer {
					m := &pb.Transfer{}
					if err := protojson.Unmarshal([]byte(settings.json), m); err != nil {
						t.Fatal(err)
					}
					proto.Merge(m, &pb.Transfer{Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: destination}})
					return m
				}
				name := fmt.Sprintf("%.4s %.4s %s", from, to, settings.name)
				got := transferIdentity(t, between(from+"a?v=1", to+"b")) + " " + syncIdentity(t, between(from+"a", to+"b"))
				if got != want[name] {
					t.Errorf("%s = %s\nwant %s", name, got, want[name])
				}
			}
		}
	}
}

// transferIdentity returns the derived id of a requested transfer, and a hash of its identity, its record and its
// message.
func transferIdentity(t *testing.T, m *pb.Transfer) string {
	m.Id = "x"
	spec, e := ToSpec(m)
	if e == nil {
		spec, e = request.Normalize(spec)
	}
	if e != nil {
		return refusal(e)
	}
	spec.Site = "site"
	r := record.NewTransfer(spec.ID)
	_, _, err := r.Encode(&transfer.State{Spec: spec}, &recordpb.Owner{Node: "n"}, 1, clearSealer{})
	if err != nil {
		t.Fatal(err)
	}
	loaded := r.View()
	if !record.SameSpec(&spec, &loaded.State.Spec) || spec.Identity() != loaded.State.Spec.Identity() {
		t.Errorf("%v is another request after it was stored", m)
	}
	shown := ToMessage(loaded)
	shown.Source.QueryHidden = nil // the mark is newer than the file, and is no part of an identity
	id := request.DeriveID(spec.Source.URL(), spec.Destination.URL())
	sum := shortHash(spec.Identity(), wire(t, r.Body.GetSpec()), wire(t, r.Secret), wire(t, shown.GetSource()), wire(t, shown.GetDestination()))
	return fmt.Sprintf("%.9s/%s", id, sum)
}

// syncIdentity returns the derived name of a requested sync, and a hash of its stored settings and of the
// identity of one of its files.
func syncIdentity(t *testing.T, template *pb.Transfer) string {
	spec, _, e := Names{}.ToSyncSpec(&pb.Sync{Template: template}, &backend.Resolver{}, noSecret)
	if e != nil {
		return refusal(e)
	}
	spec.Template.Site = "site"
	stored, err := record.SealSync(&spec, "key", clearSealer{})
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := record.OpenSync(stored, "key", clearSealer{})
	if err != nil {
		t.Fatal(err)
	}
	file, e := loaded.File("x", &plan.Entry{Path: "sub/c %41#.bin"})
	if e != nil {
		t.Fatalf("File of the reopened sync: %v", e)
	}
	child, err := record.EncodeNew(&transfer.State{Spec: file}, clearSealer{})
	if err != nil {
		t.Fatal(err)
	}
	return spec.Name + "/" + shortHash(string(stored), file.Identity(), wire(t, child.GetSpec()), string(child.GetSealed()))
}

func refusal(e *errcode.Error) string { return string(e.Code) + "@" + e.Field }

func wire(t *testing.T, m proto.Message) string {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func shortHash(texts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", texts))
	return fmt.Sprintf("%x", sum[:4])
}

// clearSealer stores secrets in the clear.
type clearSealer struct{}

func (clearSealer) Seal(_ string, plain []byte) ([]byte, error)  { return plain, nil }
func (clearSealer) Open(_ string, sealed []byte) ([]byte, error) { return sealed, nil }
