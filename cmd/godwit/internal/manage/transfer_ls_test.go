package manage

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func sampleTransfer() *pb.Transfer {
	size := int64(2048)
	return &pb.Transfer{
		Id: "t1", Status: pb.Transfer_RUNNING, Source: &pb.Endpoint{Url: "https://h/x"},
		Destination: &pb.Endpoint{Url: "file:///srv/evil\x1b[31m\u202e.iso"},
		Progress:    &pb.Progress{BytesDone: 512, BytesInFlight: 1024, BytesTotal: &size},
		Owner:       &pb.Owner{Node: "n1", Epoch: 3}, Labels: map[string]string{"k": "1", "a": "yes"},
		CreateTime: timestamppb.New(time.Unix(1000, 0)), Attempts: 2,
	}
}

func TestTablesAreHarmlessAndAligned(t *testing.T) {
	a := &cli.App{Lookup: func(string) (string, bool) { return "", false }}
	var b bytes.Buffer
	other := sampleTransfer()
	other.Id = "a-longer-id"
	other.Status = pb.Transfer_PAUSED
	other.Progress = &pb.Progress{BytesDone: 5}
	other.PauseReasons = []pb.Transfer_PauseReason{pb.Transfer_APPLICATION, pb.Transfer_NO_NETWORK}
	other.Source = other.GetDestination()
	other.Direction = pb.Transfer_UPLOAD
	other.Destination = &pb.Endpoint{Url: "https://far/y"}
	printTable := func(all allNamespaces, transfers ...*pb.Transfer) {
		table := newTransferTable(a, &b, all)
		addTransferRows(table, transfers, all, time.Unix(1100, 0))
		table.Print(&b)
	}
	printTable(false, sampleTransfer(), other)
	want := `ID           STATUS                        PROGRESS  SIZE     NODE  AGE    DIRECTION  SOURCE                       DESTINATION
t1           running                       50%       2.0 KiB  n1    1m40s  download   https://h/x                  /srv/evil\x1b[31m\u202e.iso
a-longer-id  paused (by user, no network)  5 B       -        n1    1m40s  upload     /srv/evil\x1b[31m\u202e.iso  https://far/y
`
	if b.String() != want {
		t.Errorf("got\n%s", b.String())
	}
	b.Reset()
	other.Namespace = new("ml")
	printTable(true, other)
	if !strings.HasPrefix(b.String(), "NAMESPACE  ID ") || !strings.Contains(b.String(), "\nml         a-longer-id ") {
		t.Errorf("got\n%s", b.String())
	}
	b.Reset()
	transferDetails(&b, sampleTransfer(), time.Unix(1100, 0))
	if strings.ContainsAny(b.String(), "\x1b\u202e") || !strings.Contains(b.String(), `evil\x1b[31m\u202e.iso`) {
		t.Errorf("control characters pass:\n%q", b.String())
	}
	if !strings.Contains(b.String(), "labels       a=yes k=1\n") {
		t.Errorf("labels:\n%s", b.String())
	}
}
