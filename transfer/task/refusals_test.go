package task

import (
	"testing"

	"godwit/transfer/errcode"
)

func TestRefusalThatMayPassKeepsTheTaskAlive(t *testing.T) {
	var r Refusals
	if err := r.Err(); err != nil {
		t.Fatalf("without a refusal the error is %v", err)
	}
	r.Add("_ml.a", errcode.Errorf(errcode.Template, "bad label"))
	if err := r.Err(); !isPermanent(Submit, err) {
		t.Fatalf("%v is retried, want that it ends the task", err)
	}
	r.Add("_ml.b", errcode.Errorf(errcode.DestBusy, "in use"))
	r.Add("_ml.c", errcode.Errorf(errcode.Template, "bad label"))
	want := "failed to create a transfer for 3 members, such as b: in use"
	if err := r.Err(); isPermanent(Submit, err) || err.Message != want {
		t.Errorf("the error is %v, want %q, which is retried", err, want)
	}
}
