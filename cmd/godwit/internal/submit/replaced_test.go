package submit

import (
	"net/http"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func TestIsObsoleteFailure(t *testing.T) {
	today := &timestamppb.Timestamp{Seconds: 2}
	next := &pb.Transfer{Upload: &pb.Upload{SourceTime: today}}
	for name, c := range map[string]struct {
		change func(*pb.Transfer)
		want   bool
	}{
		"a PUT":            {func(*pb.Transfer) {}, true},
		"a POST":           {func(u *pb.Transfer) { u.Method = http.MethodPost }, false},
		"tus":              {func(u *pb.Transfer) { u.Upload.ChosenProtocol = "tus" }, false},
		"not begun":        {func(u *pb.Transfer) { u.Upload = &pb.Upload{SourceTime: today} }, true},
		"older, not begun": {func(u *pb.Transfer) { u.Upload = &pb.Upload{SourceTime: &timestamppb.Timestamp{Seconds: 1}} }, false},
		"canceled":         {func(u *pb.Transfer) { u.Status = pb.Transfer_CANCELED }, false},
		"a member":         {func(u *pb.Transfer) { u.CompletionGroup = "night" }, false},
		"kept":             {func(u *pb.Transfer) { u.Labels = map[string]string{request.KeepLabel: "true"} }, false},
		"maybe executed":   {func(u *pb.Transfer) { u.Error.Code = string(errcode.MaybeDuplicate) }, false},
		"half a move":      {func(u *pb.Transfer) { u.Error.Code = string(errcode.NotRemoved) }, false},
	} {
		upload := &pb.Transfer{
			Status:      pb.Transfer_FAILED,
			Method:      http.MethodPut,
			Destination: &pb.Endpoint{Url: "https://example.com/f"},
			Upload:      &pb.Upload{ChosenProtocol: "put"},
			Error:       &pb.Error{Code: string(errcode.SourceChanged)},
		}
		c.change(upload)
		if got := isObsoleteFailure(upload, next); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
