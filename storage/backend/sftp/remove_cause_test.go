package sftp

import "testing"

func TestRefusedRemovalHasACause(t *testing.T) {
	const statusOther = 4
	for want, refusal := range map[string]*statusError{
		": permission denied":     {code: statusDenied, text: "Permission denied"},
		` ("on hold")`:            {code: statusOther, text: "on hold"},
		": server gave no reason": {code: statusOther, text: "Failure"},
	} {
		if got := causeText(refusal); got != want {
			t.Errorf("%v: got %q, want %q", refusal, got, want)
		}
	}
}
