package errcode

import "testing"

func TestReasonsAreStoredAsReleasedVersionsReadThem(t *testing.T) {
	for _, tt := range []struct {
		err Error
		op  string
	}{
		{Error{Op: "open"}, "open"},
		{Error{Reason: AtSource}, "read source"},
		{Error{Reason: PathTaken}, "take path"},
		{Error{Reason: InTheWay}, "make room"},
		{Error{Reason: Misnamed}, "name"},
		{Error{Reason: PasswordRefused}, "password_refused"},
		{Error{Reason: AtJumpHost}, "jump_host"},
		{Error{Reason: Lapsed}, "renew login"},
		{Error{Reason: RecordUnreadable, Noun: "warm set", Message: "it is damaged"}, "read the record of warm set"},
		{
			Error{Reason: RecordUnserved, Noun: "sync", Message: "set aside (the state store serves other records, but not this one)"},
			"read the record of sync",
		},
	} {
		if got := tt.err.Operation(); got != tt.op {
			t.Errorf("the operation of %#v is %q, want %q", tt.err, got, tt.op)
		}
		if got := FromStored(Error{Op: tt.op, Message: tt.err.Message}); *got != tt.err {
			t.Errorf("the stored operation %q was read as %#v, want %#v", tt.op, *got, tt.err)
		}
	}
}

func FuzzStoredOperationIsWrittenBack(f *testing.F) {
	f.Add("read source", "")
	f.Add("read the record of task", UnservedText)
	f.Fuzz(func(t *testing.T, op, message string) {
		if got := FromStored(Error{Op: op, Message: message}).Operation(); got != op {
			t.Errorf("the stored operation %q was written back as %q", op, got)
		}
	})
}

func TestSemicolonInNameIsNoAdvice(t *testing.T) {
	for message, want := range map[string]string{
		"/in/Smith; Jones.txt exists":            "/in/Smith; Jones.txt exists",
		"/in/a; Müller exists":                   "/in/a; Müller exists",
		"/in/a; b.txt exists":                    "/in/a; b.txt exists",
		"/in/Smith; Jones.txt exists; remove it": "/in/Smith; Jones.txt exists",
		"bad key; PuTTYgen converts it":          "bad key",
		"denied; --user sets the login":          "denied",
		"denied; see docs/ftp.md":                "denied",
	} {
		if got := WithoutAdvice(message); got != want || HasAdvice(message) != (want != message) {
			t.Errorf("WithoutAdvice(%q) = %q, want %q", message, got, want)
		}
	}
	if got := WithoutNames("/in/this; or that exists", "file:///in/this; or that"); HasAdvice(got) {
		t.Errorf("%q counts as advice", got)
	}
}
