package progress

import (
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"

	pb "godwit/protos/godwit/v1"
)

func TestSummaryNamesBothEnds(t *testing.T) {
	parse := func(text string) *pb.Transfer {
		m := &pb.Transfer{}
		if err := prototext.Unmarshal([]byte(text), m); err != nil {
			t.Fatal(err)
		}
		return m
	}
	const interrupted = `attempts:1 progress{bytes_done:6}`
	for _, c := range []struct{ from, to, first, last, want string }{
		{"s3://b/a", "file:///a", "", "", "/a  0 B  1.0s  downloaded from s3://b/a"},
		{"file:///a", "s3://b/a", "", "direction:DOWNLOAD", "s3://b/a  0 B  1.0s  uploaded from /a"},
		{"file:///a", "file:///b", "", "", "/b  0 B  1.0s  copied from /a"},
		{"http://h/a", "s3://b/a", "", "", "s3://b/a  0 B  1.0s  copied from http://h/a"},
		{"file:///a", "s3://b/a", "", "remove_source:true", "s3://b/a  0 B  1.0s  moved from /a"},
		{"file:///a", "sftp://h/in/", "", `upload{name:"a"}`, "sftp://h/in/a  0 B  1.0s  uploaded from /a"},
		{"file:///a", "http://h/", "", `upload{name:"a" chosen_protocol:"put"}`, "http://h/a  0 B  1.0s  uploaded from /a"},
		{"file:///a", "http://h/", "", `upload{name:"a" chosen_protocol:"tus"}`, "http://h/  0 B  1.0s  uploaded from /a"},
		{"http://h/a", "file:///a", "status:RUNNING attempts:1", "attempts:2", "/a  0 B  1.0s  1 retry  downloaded from http://h/a"},
		{"", "http://h/", "", `upload{form{}}`, "http://h/  0 B  1.0s  uploaded from (form)"},
		{
			"http://h/a", "file:///a", interrupted, `attempts:2 progress{bytes_done:10}`,
			"/a  10 B  1.0s (4 B/s)  resumed at 6 B  downloaded from http://h/a",
		},
		{
			"http://h/a", "file:///a", interrupted, `attempts:3 progress{bytes_done:10 restarts:1}`,
			"/a  10 B  1.0s (10 B/s)  1 retry  1 restart  downloaded from http://h/a",
		},
	} {
		last := parse(c.last)
		last.Source = &pb.Endpoint{Url: c.from}
		last.Destination = &pb.Endpoint{Url: c.to}
		if got := Summary(parse(c.first), last, time.Second); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestSummaryNamesTheSourcesThatDelivered(t *testing.T) {
	const main, mirror = "http://main/a", "http://mirror/a"
	request := func(url string, offset int64, status int32) *pb.Attempt {
		return &pb.Attempt{Url: url, Offset: offset, StatusCode: status}
	}
	for name, c := range map[string]struct {
		history []*pb.Attempt
		want    string
	}{
		"no history":            {nil, main},
		"main source delivers":  {[]*pb.Attempt{request(main, 0, 206)}, main},
		"main source is down":   {[]*pb.Attempt{request(main, 0, 0), request(mirror, 0, 206)}, mirror},
		"wrong content":         {[]*pb.Attempt{request(main, 0, 206), request(main, 5, 206), request(mirror, 0, 206)}, mirror},
		"mirror continues":      {[]*pb.Attempt{request(main, 0, 206), request(mirror, 5, 206)}, main + " and " + mirror},
		"mirror ignores ranges": {[]*pb.Attempt{request(main, 0, 206), request(mirror, 5, 200)}, mirror},
		"mirror breaks off":     {[]*pb.Attempt{request(mirror, 0, 206), request(main, 5, 503), request(mirror, 5, 206)}, mirror},
		"only later parts":      {[]*pb.Attempt{request(main, 0, 206), {Url: mirror, LaterBytes: new(int64(5))}}, main + " and " + mirror},
	} {
		last := &pb.Transfer{
			Source:         &pb.Endpoint{Url: main},
			Mirrors:        []*pb.Endpoint{{Url: mirror}},
			Destination:    &pb.Endpoint{Url: "file:///a"},
			AttemptHistory: c.history,
		}
		want := "/a  0 B  1.0s  downloaded from " + c.want
		if got := Summary(&pb.Transfer{}, last, time.Second); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestObjectIsCompleteOnlyWhenTheStoreHasIt(t *testing.T) {
	m := &pb.Transfer{
		Destination: &pb.Endpoint{Url: "s3://b/a"},
		Progress:    &pb.Progress{BytesDone: 6, BytesTotal: new(int64(6))},
	}
	for status, want := range map[pb.Transfer_Status]string{pb.Transfer_RUNNING: " 99%", pb.Transfer_COMPLETED: "100%"} {
		m.Status = status
		if got := Percent(m); got != want {
			t.Errorf("%s: got %q, want %q", status, got, want)
		}
	}
}
