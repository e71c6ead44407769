package create

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func partOf(name, file, text, source, kind string) *pb.FormPart {
	p := &pb.FormPart{Name: name, FileName: file, Text: text}
	if source != "" {
		p.Source = &pb.Endpoint{Url: source}
	}
	if kind != "" {
		p.Headers = []*pb.Header{{Name: "Content-Type", Value: kind}}
	}
	return p
}

func TestParsePart(t *testing.T) {
	text := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(text, []byte("from a file;type=no"), 0o600); err != nil {
		t.Fatal(err)
	}
	for arg, want := range map[string]*pb.FormPart{
		"a=b":                                   partOf("a", "", "b", "", ""),
		"a=":                                    partOf("a", "", "", "", ""),
		"a=b=c;d":                               partOf("a", "", "b=c;d", "", ""),
		"=b":                                    partOf("", "", "b", "", ""),
		`a={"x":1};type=application/json`:       partOf("a", "", `{"x":1}`, "", "application/json"),
		`a="b"`:                                 partOf("a", "", `"b"`, "", ""),
		"a=@/d/x.bin":                           partOf("a", "x.bin", "", "file:///d/x.bin", ""),
		"a=@s3://bucket/k/y":                    partOf("a", "y", "", "s3://bucket/k/y", ""),
		"a=@/d/x;type=image/png":                partOf("a", "x", "", "file:///d/x", "image/png"),
		"a=@/d/x;type=image/png;filename=p.png": partOf("a", "p.png", "", "file:///d/x", "image/png"),
		`a=@/d/x;filename="p;q.png";type=image/p`: partOf("a", "p;q.png", "", "file:///d/x", "image/p"),
		`a=@"/d/x;type=y";type=z`:                 partOf("a", "x;type=y", "", "file:///d/x;type=y", "z"),
		"a=<" + text:                              partOf("a", "", "from a file;type=no", "", ""),
		"a=<-;type=text/html":                     partOf("a", "", "from stdin", "", "text/html"),
	} {
		got, err := parsePart(arg, strings.NewReader("from stdin"), false)
		if err != nil || !proto.Equal(got, want) {
			t.Errorf("parsePart(%q) = %v, %v; want %v, nil", arg, got, err, want)
		}
	}
	for _, arg := range []string{
		"sesame", "a=@", "a=@-", "a=sesame;type=", "a=sesame;type=x;type=y", `a=@"sesame`, `a=@"x"sesame`, "a=@ftp://sesame/",
	} {
		if got, err := parsePart(arg, strings.NewReader(""), false); err == nil || strings.Contains(err.Error(), "sesame") {
			t.Errorf("parsePart(%q) = %v, %v; want an error that does not repeat the value", arg, got, err)
		}
	}
	if _, err := parsePart("a=<-", strings.NewReader("\xff"), false); err == nil {
		t.Error("what is no text passes for one")
	}
}

// parsePut parses a command line of put without executing it.
func parsePut(t *testing.T, args ...string) (*pb.Transfer, *file, error) {
	t.Helper()
	c := parse(t, putCmd, args...)
	put := &putCommand{command: c}
	all, err := put.uploadsOf(c.flagSet.Args())
	if err != nil {
		return nil, nil, err
	}
	return all[0].request.Message(), all[0], nil
}

func TestPutRequest(t *testing.T) {
	t.Chdir(t.TempDir())
	folder, err := os.Getwd()
	if err == nil {
		err = os.WriteFile("x.bin", nil, 0o600)
	}
	if err == nil {
		err = os.WriteFile("signed.json", []byte(`{"partUrls":["http://h/1"],"completeUrl":"http://h/c"}`), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := parsePut(t, "x.bin", "http://h/x", "--protocol", "s3-presigned", "--presigned", "signed.json", "--part-size", "16M",
		"--idempotency-key", "k", "--repeat-unsafe", "--digest-headers", "--expect", "-X", "PATCH", "--limit-rate", "1M")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(got.GetId(), "t") {
		t.Errorf("id %q", got.GetId())
	}
	got.Id = ""
	want := &pb.Transfer{
		Direction: pb.Transfer_UPLOAD, Source: &pb.Endpoint{Url: "file://" + folder + "/x.bin"}, Destination: &pb.Endpoint{Url: "http://h/x"},
		Method: "PATCH", PartSize: 16 << 20, LimitRate: 1 << 20, KeepIdentical: new(true),
		Upload: &pb.Upload{
			Protocol: "s3-presigned", IdempotencyKey: "k", RepeatUnsafe: true, DigestHeaders: true, ExpectContinue: true,
			Presigned: &pb.Presigned{PartUrls: []string{"http://h/1"}, CompleteUrl: "http://h/c"},
		},
	}
	if !proto.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	// With --server, files are not looked up on this machine.
	if got, _, err = parsePut(t, "missing.bin", "http://h/x", "--server", "http://s"); err != nil || got.GetSource().GetUrl() != "file://"+folder+"/missing.bin" {
		t.Errorf("put of a missing file with --server = %v, %v; want the source file://%s/missing.bin, nil", got, err, folder)
	}
	got, f, err := parsePut(t, "-", "http://h/x")
	if err != nil || !f.from.isStream() || got.GetId() != "" || got.GetSource() != nil {
		t.Errorf("standard input: %v (%v)", got, err)
	}
}

func TestPutIDs(t *testing.T) {
	server := []string{"--server", "http://s", "http://h/x"}
	id := func(args ...string) string {
		got, _, err := parsePut(t, append(args, server...)...)
		if err != nil {
			t.Fatalf("parsing put %q: %v, want no error", args, err)
		}
		return got.GetId()
	}
	forms := [][]string{
		{"/a"},
		{"/b"},
		{"s3://bucket/a"},
		{"--form", "a=b"},
		{"--form", "a=c"},
		{"--form", "a=b", "--form", "a=b"},
		{"--form", "a=@/b"},
		{"--form", "ab="},
		{"--form", "a=b;type=x"},
		{"--form", "a=b;filename=x"},
		{"--form", "a=b", "--form-related"},
	}
	seen := map[string][]string{}
	for _, args := range forms {
		first := id(args...)
		if first != id(args...) {
			t.Errorf("%q: the id is not the same again", args)
		}
		if other, taken := seen[first]; taken {
			t.Errorf("%q and %q have one id", args, other)
		}
		seen[first] = args
	}
	if id("/a") != id("/./a") || id("/a", "--id", "x") != "x" {
		t.Error("an id does not follow from what is meant")
	}
}

// A command that waits for standard input can be interrupted.
func TestContextReader(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	r, w := io.Pipe()
	defer w.Close()
	go cancel(cli.ErrInterrupted)
	if _, err := io.ReadAll(&contextReader{ctx: ctx, r: r}); !errors.Is(err, cli.ErrInterrupted) {
		t.Errorf("reading with a canceled context: %v, want ErrInterrupted", err)
	}
	text, err := io.ReadAll(&contextReader{ctx: t.Context(), r: strings.NewReader("text")})
	if err != nil || string(text) != "text" {
		t.Errorf(`reading with a live context = %q, %v; want "text", nil`, text, err)
	}
}

// Progress is printed every five seconds, or updated in place on a terminal and removed at the
// end.
func TestSpoolReader(t *testing.T) {
	for _, tc := range []struct {
		inPlace bool
		step    time.Duration
		want    string
	}{
		{false, 4 * time.Second, "standard input:        8 B buffered; upload starts at end of input\nstandard input:       12 B buffered; upload starts at end of input\n"},
		{
			true, 150 * time.Millisecond, "standard input:        8 B buffered; upload starts at end of input\r" +
				"standard input:       12 B buffered; upload starts at end of input\r" + strings.Repeat(" ", 62) + "\r",
		},
		{true, time.Millisecond, ""},
	} {
		var out strings.Builder
		now := time.Unix(0, 0)
		k := &spoolReader{r: strings.NewReader("12345678abcd"), w: &out, inPlace: tc.inPlace, lastPrint: now, now: func() time.Time {
			now = now.Add(tc.step)
			return now
		}}
		for p := make([]byte, 4); ; {
			if _, err := k.Read(p); err != nil {
				break
			}
		}
		k.clearLine()
		if got := out.String(); got != tc.want {
			t.Errorf("with inPlace %t and a read every %v the reader printed %q, want %q", tc.inPlace, tc.step, got, tc.want)
		}
	}
}

func TestEndsThatAreNoPlaces(t *testing.T) {
	for _, text := range []string{"", "-"} {
		get := newGetCommand(parse(t, getCmd))
		if _, err := get.localRequests([]string{text}); err == nil {
			t.Errorf("get accepts the source %q", text)
		}
		if _, _, err := parsePut(t, "s3://bucket/a", text); err == nil {
			t.Errorf("put accepts the destination %q", text)
		}
	}
}
