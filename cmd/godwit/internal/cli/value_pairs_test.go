package cli

import (
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestParseNotifications(t *testing.T) {
	for line, want := range map[string]*pb.Notification{
		"log:done|failed":       {Channel: "log", Success: "done", Failure: "failed"},
		"log: at 10:30 | no":    {Channel: "log", Success: "at 10:30", Failure: "no"},
		"ops:|only this one":    {Channel: "ops", Failure: "only this one"},
		"ops:only on a success": {Channel: "ops", Success: "only on a success"},
		"log":                   nil, "log:": nil, ":text": nil, "log:|": nil,
	} {
		got, err := ParseNotifications([]string{line})
		switch {
		case want == nil:
			if err == nil {
				t.Errorf("%q is taken", line)
			}
		case err != nil || got[0].GetChannel() != want.GetChannel() || got[0].GetSuccess() != want.GetSuccess() || got[0].GetFailure() != want.GetFailure():
			t.Errorf("ParseNotifications(%q) = %v, %v; want %v, nil", line, got, err, want)
		}
	}
}

// Browsers copy requests as curl commands, with headers about their connection.
func TestHeadersOfConnectionsAreLeftOut(t *testing.T) {
	got, err := ParseHeaders([]string{"Accept-Encoding: gzip, br", "Connection: keep-alive", "TE: trailers", "expect:", "Host: h"})
	if err != nil || len(got) != 2 || got[0].GetName() != "Accept-Encoding" || got[1].GetName() != "Host" {
		t.Errorf("ParseHeaders = %v, %v; want only Accept-Encoding and Host, nil", got, err)
	}
}
