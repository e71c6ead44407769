package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// sftpUpload is an upload of 10 bytes that has started to send.
type sftpUpload struct {
	State
	t *testing.T
}

func newSFTPUpload(t *testing.T, inPlace bool) *sftpUpload {
	spec := request.Spec{Direction: request.Upload, Source: place.EndAt("file:///a"), Destination: place.EndAt("sftp://h/a"), IfExists: request.IfExistsSkip}
	spec.Outgoing = request.Outgoing{Protocol: outgoing.ProtocolAuto, InPlace: inPlace, SourcePin: request.Pin{Size: 10}}
	u := &sftpUpload{t: t, State: State{Spec: spec, Phase: PhaseRunning, Session: outgoing.Session{Protocol: outgoing.ProtocolSFTP}}}
	var opened SessionOpened
	if !inPlace {
		opened.Session.URL = "sftp://h/.a.part"
	}
	u.expect(Send{}, opened)
	return u
}

// expect applies events, and checks that the last event has the effect want.
func (u *sftpUpload) expect(want Effect, events ...Event) {
	u.t.Helper()
	var effects []Effect
	for _, ev := range events {
		var err *errcode.Error
		if u.State, effects, err = Apply(u.State, ev, Context{Now: time.Unix(1, 0)}); err != nil {
			u.t.Fatalf("Apply(%T): %v, want no error", ev, err)
		}
	}
	if !slices.Contains(effects, want) {
		u.t.Fatalf("%+v led to %#v, want %T", events, effects, want)
	}
}

func TestUploadInPlaceAsksAfterUnknownOutcome(t *testing.T) {
	cut := errcode.Errorf(errcode.Reset, "cut")
	failed := func(code errcode.Code) Event { return SendFailed{Err: errcode.Errorf(code, "failed")} }
	for name, tc := range map[string]struct {
		events []Event
		next   Effect
	}{
		"never opened":   {[]Event{SendFailed{Err: cut}, Retry{}}, OpenSession{}},
		"never started":  {[]Event{Revoked{Unsent: true}}, OpenSession{}},
		"cut":            {[]Event{SendFailed{Err: cut, Unknown: true}, Retry{}}, FindSession{}},
		"crashed":        {[]Event{Recovered{}}, FindSession{}},
		"paused":         {[]Event{Pause{}, Resume{}}, FindSession{}},
		"server is down": {[]Event{Recovered{}, Granted{}, SendFailed{Err: cut}, Retry{}}, FindSession{}},
		"left a part":    {[]Event{Recovered{}, Granted{}, failed(errcode.UploadIncomplete), Retry{}}, FindSession{}},
		"is not skipped": {[]Event{Recovered{}, Granted{}, failed(errcode.DestExists), Retry{}}, FindSession{}},
		"user has looked": {
			[]Event{Recovered{}, Granted{}, failed(errcode.MaybeDuplicate), Retry{}}, OpenSession{},
		},
	} {
		t.Run(name, func(t *testing.T) {
			u := newSFTPUpload(t, true)
			u.expect(tc.next, append(tc.events, Granted{})...)
			if len(u.Garbage) > 0 {
				t.Errorf("%v is to be removed", u.Garbage)
			}
		})
	}
}

func TestUploadInPlaceSaysThatItWasRepeated(t *testing.T) {
	u := newSFTPUpload(t, true)
	u.Spec.Outgoing.RepeatUnsafe = true
	u.expect(Send{}, Recovered{}, Granted{}, SessionFound{})
	if !u.MaybeDuplicate {
		t.Error("MaybeDuplicate is not set")
	}
}

func TestSyncedOffset(t *testing.T) {
	u := newSFTPUpload(t, false)
	u.expect(Persist{}, Confirmed{Offset: 3}, Confirmed{Offset: 3, Synced: true}, Confirmed{Offset: 10})
	if s := u.Session; s.Offset != 10 || s.Synced != 3 {
		t.Errorf("after three confirmations the session is %+v, want Offset 10 and Synced 3", s)
	}
	u.expect(Remove{Upload: UploadRef{Name: "sftp", ID: u.Session.URL}}, SendFailed{Err: errcode.Errorf(errcode.UploadRename, "no")})
	if u.Session.Synced != 0 {
		t.Errorf("after a failed rename the session is %+v, want Synced 0", u.Session)
	}
}

func TestRetryDistrustsSessionAfterProtocolError(t *testing.T) {
	u := newSFTPUpload(t, false)
	u.Session.Protocol = outgoing.ProtocolTus
	u.expect(OpenSession{}, Confirmed{Offset: 3}, SendFailed{Err: errcode.Errorf(errcode.UploadProtocol, "too many bytes")}, Retry{}, Granted{})
}
